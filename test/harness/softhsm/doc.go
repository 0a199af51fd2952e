// Package softhsm gives tests a SoftHSM token, and the command of a device that signs with it. The command is the real
// signet-seal-pkcs11, with a module in front of SoftHSM that injects faults. testdata/faulty.c defines the names of the
// faults and events.
package softhsm
