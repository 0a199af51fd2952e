// Package config holds the configuration of a node. It is a separate package so that every part of
// kms can import it.
package config
