// Package pin keeps Wycheproof in this module's go.mod. Nothing imports it.
package pin

import _ "github.com/c2sp/wycheproof" // go mod tidy would otherwise remove the requirement
