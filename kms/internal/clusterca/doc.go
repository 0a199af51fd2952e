// Package clusterca is the certificate authority for the cluster port, and signs only member
// certificates. Its key is part of the sealed state and is parsed only here, for one signature at a
// time.
package clusterca
