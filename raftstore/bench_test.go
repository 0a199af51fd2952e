package raftstore

import (
	"context"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// BenchmarkPropose runs 64 concurrent proposers. They enqueue under one lock, as real callers do to
// give their entries sequence numbers.
func BenchmarkPropose(b *testing.B) {
	s, err := Open(Options{Dir: b.TempDir(), Dev: true}, newRecorder())
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	ctx := context.Background()
	if err := s.Bootstrap(ctx); err != nil {
		b.Fatal(err)
	}
	var order sync.Mutex
	data := make([]byte, 500)
	b.SetParallelism(32)
	b.ReportAllocs()
	before := processorTime(b)
	defer func() { b.ReportMetric(float64(processorTime(b)-before)/float64(b.N), "cpu-ns/op") }()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			order.Lock()
			p := s.Enqueue(data)
			order.Unlock()
			if _, err := p.Wait(ctx); err != nil {
				b.Error(err)
			}
		}
	})
}

// processorTime returns the CPU time used by this process, in nanoseconds.
func processorTime(b *testing.B) int64 {
	var u unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}

// BenchmarkRoom measures the free-space check with and without its cache.
func BenchmarkRoom(b *testing.B) {
	d, err := openDataDir(b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	defer d.close()
	b.Run("asked", func(b *testing.B) {
		for b.Loop() {
			if _, err := d.free(); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("remembered", func(b *testing.B) {
		s := spaceCache{start: time.Now()}
		for b.Loop() {
			if room, err := s.hasRoom(reserve, d.free); !room || err != nil {
				b.Fatal(room, err)
			}
		}
	})
}
