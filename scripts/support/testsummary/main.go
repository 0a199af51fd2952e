// Command testsummary condenses the output of go test -json: a line for each package as it ends,
// the output of failed tests, a line of progress when all is quiet, and the totals.
//
// It exits with 1 if a package failed or none passed.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	module = "github.com/signet-kms/signet/"
	quiet  = 15 * time.Second // the longest time without a line
)

func main() {
	var o options
	flag.BoolVar(&o.listSkips, "list-skips", false, "list the skipped tests")
	flag.BoolVar(&o.noSkips, "no-skips", false, "fail if a test is skipped, unless its reason names a SIGNET_ variable that turns it on")
	flag.BoolVar(&o.rates, "rates", false, "list how often each test failed, if the input has several runs")
	flag.Parse()
	if !summarize(os.Stdin, os.Stdout, o) {
		os.Exit(1)
	}
}

type options struct{ listSkips, noSkips, rates bool }

// event is a line of go test -json; see go doc test2json.
type event struct{ Action, Package, Test, Output string }

type summary struct {
	out              io.Writer
	running          map[string]map[string][]string // package → unfinished test → its output; "" is the package's own
	passed, packages int
	skips, failures  []string
	runs, failed     map[string]int // a package, or a package and a test → how often it ran, and failed
}

func summarize(in io.Reader, out io.Writer, o options) (ok bool) {
	lines := make(chan []byte)
	go func() {
		defer close(lines)
		for r := bufio.NewReader(in); ; {
			line, err := r.ReadBytes('\n')
			if lines <- line; err != nil {
				return
			}
		}
	}()
	s := summary{out: out, running: map[string]map[string][]string{}, runs: map[string]int{}, failed: map[string]int{}}
	start, progress := time.Now(), time.NewTicker(quiet)
	defer progress.Stop()
	for {
		select {
		case <-progress.C:
			doing := "compiling"
			if len(s.running) > 0 {
				doing = "testing " + strings.ReplaceAll(strings.Join(slices.Sorted(maps.Keys(s.running)), ", "), module, "")
			}
			fmt.Fprintf(out, "... %s, %d passed, %s\n", time.Since(start).Round(time.Second), s.passed, doing)
		case line, more := <-lines:
			if !more {
				return s.finish(o)
			}
			var e event
			if json.Unmarshal(line, &e) != nil {
				e = event{Output: string(line)} // a message of the go command
			}
			before := s.packages
			if s.add(e); s.packages != before {
				progress.Reset(quiet)
			}
		}
	}
}

func (s *summary) add(e event) {
	tests := s.running[e.Package]
	switch {
	case e.Action == "start":
		s.running[e.Package] = map[string][]string{}
	case tests == nil:
		fmt.Fprint(s.out, e.Output)
	case e.Action == "output":
		if !strings.HasPrefix(e.Output, "=== ") && e.Output != "PASS\n" && e.Output != "FAIL\n" {
			tests[e.Test] = append(tests[e.Test], e.Output)
		}
	case e.Action != "pass" && e.Action != "fail" && e.Action != "skip":
	case e.Test == "":
		s.count(e)
		s.endPackage(e)
	default:
		s.count(e)
		s.endTest(e, tests[e.Test])
		delete(tests, e.Test)
	}
}

// count notes that a test or a package has ended.
func (s *summary) count(e event) {
	name := strings.TrimSpace(strings.Replace(e.Package, module, "./", 1) + " " + e.Test)
	if s.runs[name]++; e.Action == "fail" {
		s.failed[name]++
	}
}

// message matches a line that a test logged.
var message = regexp.MustCompile(`^ +\S+\.go:\d+: (.*)`)

func (s *summary) endTest(e event, output []string) {
	reason, messages := "", ""
	for _, line := range output {
		if m := message.FindStringSubmatch(line); m != nil {
			reason, messages = m[1], messages+fmt.Sprintf("%.400s\n", m[0])
		}
	}
	switch {
	case e.Action == "fail":
		fmt.Fprint(s.out, strings.Join(output, ""))
		s.failures = append(s.failures, "--- FAIL: "+e.Test+"\n"+messages)
	case e.Action == "skip":
		s.skips = append(s.skips, "skipped: "+e.Test+": "+reason+"\n")
	case !strings.Contains(e.Test, "/"):
		s.passed++
	}
}

func (s *summary) endPackage(e event) {
	tests := s.running[e.Package]
	delete(s.running, e.Package)
	switch own := tests[""]; {
	case e.Action == "pass" && len(own) > 0:
		fmt.Fprint(s.out, own[len(own)-1]) // the line that begins with "ok"
		s.packages++
	case e.Action == "fail":
		// A panic or a timeout leaves tests unfinished. The package's own output comes last.
		for _, name := range slices.Backward(slices.Sorted(maps.Keys(tests))) {
			fmt.Fprint(s.out, strings.Join(tests[name], ""))
		}
		s.failures = append(s.failures, "FAIL\t"+e.Package+"\n")
		s.packages++
	}
}

func (s *summary) finish(o options) (ok bool) {
	fmt.Fprintln(s.out)
	if o.rates { // each run has reported the same skips
		slices.Sort(s.skips)
		s.skips = slices.Compact(s.skips)
	}
	for _, skip := range s.skips {
		if o.noSkips && !strings.Contains(skip, "SIGNET_") {
			s.failures = append(s.failures, "FAIL\t--no-skips: "+skip)
		} else if o.listSkips {
			fmt.Fprint(s.out, skip)
		}
	}
	fmt.Fprint(s.out, strings.Join(s.failures, ""))
	if o.rates {
		for _, name := range slices.Sorted(maps.Keys(s.failed)) {
			fmt.Fprintf(s.out, "failed in %d of %d runs: %s\n", s.failed[name], s.runs[name], name)
		}
	}
	if s.packages == 0 {
		fmt.Fprintln(s.out, "No package was tested. If the packages have only slow tests, use scripts/test --slow.")
	}
	fmt.Fprintf(s.out, "tests passed: %d, skipped: %d, packages: %d\n", s.passed, len(s.skips), s.packages)
	return len(s.failures) == 0 && len(s.running) == 0 && s.packages > 0
}
