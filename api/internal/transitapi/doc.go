// Package transitapi has the routes of the transit engine, which manage keys and use them.
package transitapi
