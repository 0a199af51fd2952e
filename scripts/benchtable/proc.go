package main

import (
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"
)

// tick is the unit of CPU times in /proc/PID/stat. It is 1/USER_HZ, which is the same on all Linux
// architectures that Go supports. See proc_pid_stat(5) and sysconf(3).
const tick = 10 * time.Millisecond

var errProc = errors.New("unexpected format in /proc")

// cpuTime returns the CPU time that a process has used, user and system.
func cpuTime(pid int) (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	return parseStat(string(text))
}

// parseStat returns the sum of utime and stime, which are fields 14 and 15 of /proc/PID/stat. It
// counts fields from the last ")", because the program name in field 2 may itself contain spaces
// and parentheses.
func parseStat(text string) (time.Duration, error) {
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
	if len(fields) < 13 {
		return 0, errProc
	}
	var ticks int64
	for _, f := range fields[11:13] {
		n, err := strconv.ParseInt(f, 10, 64)
		if err != nil || n < 0 || n > math.MaxInt64/int64(2*tick) {
			return 0, errProc
		}
		ticks += n
	}
	return time.Duration(ticks) * tick, nil
}

// resident returns the resident memory of a process in MiB.
func resident(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	return parseStatus(string(text))
}

// peakResident returns the peak resident memory of a process in MiB.
func peakResident(pid int) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	return parseMemory(string(text), "VmHWM:")
}

func parseStatus(text string) (float64, error) { return parseMemory(text, "VmRSS:") }

func parseMemory(text, field string) (float64, error) {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, field); ok {
			kib, ok := strings.CutSuffix(strings.TrimSpace(value), " kB")
			n, err := strconv.ParseUint(strings.TrimSpace(kib), 10, 53)
			if !ok || err != nil {
				return 0, errProc
			}
			return float64(n) / 1024, nil
		}
	}
	return 0, errProc
}
