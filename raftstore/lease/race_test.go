//go:build race

package lease

// raceEnabled is true if the race detector is on, which slows the tests down.
const raceEnabled = true
