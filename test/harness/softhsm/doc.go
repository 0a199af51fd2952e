// Package softhsm creates throwaway SoftHSM tokens. The benchmark and the generator of release data use a [Store].
//
// Tests use a [Token], which adds the command of a device that can fail. That command is the real signet-seal-pkcs11,
// with a module in front of SoftHSM that injects faults. testdata/faulty.c defines the names of the faults and events.
package softhsm
