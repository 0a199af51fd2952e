// Package config holds the configuration of a node, so that every part of kms can import it.
package config
