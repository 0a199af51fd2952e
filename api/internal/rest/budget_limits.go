package rest

import (
	"math"
	"net/http"
	runtimemetrics "runtime/metrics"
	"sync"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// MemoryLimits says how many bytes the server's stored data and requests may use together. Zero means no limit.
type MemoryLimits struct {
	// Hard must not be exceeded, because the kernel would kill the process.
	Hard int64
	// Soft only makes the garbage collector work harder, so it never keeps out a single request.
	Soft int64
}

const (
	// processingCost is how many times its size a body needs while it is decoded, processed, and answered, in addition
	// to its reservation.
	processingCost = 4

	// fullSizeLimit is the memory limit below which the pools for small, public, and bypassing bodies shrink.
	fullSizeLimit = 1 << 30

	// minLargePool keeps administrative requests working on a node that is almost out of memory.
	minLargePool = 8 << 20

	// roomForLargestBody lets one client send DataBody bytes, even while its buffer grows in steps of one half.
	roomForLargestBody = 3*DataBody + block + processingCost*DataBody

	// quietPool is the most that the large pool can have in use without distorting a measurement of the heap.
	quietPool = 4 << 20
)

// The memory that one item of a batch needs in addition to its part of the body, in bytes.
const (
	itemMemory      = 2 << 10 // its decoded forms, its audit hashes, and a short result
	LargeItemMemory = 8 << 10 // the same with a JWT or an ML-DSA signature
)

var errBodyExceedsMemory = errs.New(http.StatusServiceUnavailable, wire.Overloaded,
	"this node's memory limit leaves no room for a body of this size; send less data, or raise the limit")

func (m MemoryLimits) exist() bool { return m != MemoryLimits{} }

// scale returns the size of a fixed pool under these limits.
func (m MemoryLimits) scale(fullSize int64) int64 {
	lowest := int64(fullSizeLimit)
	for _, limit := range []int64{m.Hard, m.Soft} {
		if limit != 0 {
			lowest = min(lowest, limit)
		}
	}
	return fullSize * max(lowest, fullSizeLimit/8) / fullSizeLimit
}

// largePool returns how many bytes of large bodies and responses fit beside the given amount of stored data.
func (m MemoryLimits) largePool(data int64) int64 {
	// Small and public bodies are processed quickly, so few of them need their full processingCost at the same time.
	otherPools := m.scale(2*(smallBodyBudget+publicBudget) + processingCost*bypassBudget)

	spare := int64(math.MaxInt64)
	if m.Soft != 0 {
		spare = max(m.Soft-data-otherPools, roomForLargestBody)
	}
	if m.Hard != 0 {
		spare = min(spare, m.Hard-data-otherPools)
	}

	// The workLimiter processes at most DataBody bytes at a time. A smaller pool can be in processing as a whole.
	besideFullLimiter := spare - processingCost*DataBody
	allInProcessing := spare / (1 + processingCost)
	return max(besideFullLimiter, allInProcessing, minLargePool)
}

// heapSample describes the latest garbage collection.
type heapSample struct {
	cycles uint64 // the number of completed collections
	live   int64  // the bytes that the latest one kept
}

func sampleHeap() heapSample {
	samples := []runtimemetrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/heap/live:bytes"}}
	runtimemetrics.Read(samples)
	return heapSample{cycles: samples[0].Value.Uint64(), live: int64(samples[1].Value.Uint64())}
}

// dataGauge estimates how much of the heap is stored data rather than large requests. It is safe for concurrent use.
type dataGauge struct {
	mu         sync.Mutex
	data       int64
	quietCycle uint64 // the first collection that can't have seen the large requests so far
}

// update returns the estimate. busy says whether large requests are using memory now.
func (g *dataGauge) update(heap heapSample, busy bool) int64 {
	g.mu.Lock()
	defer g.mu.Unlock()

	if heap.cycles >= g.quietCycle && !busy {
		g.data = heap.live
	} else {
		g.data = min(g.data, heap.live)
	}

	if busy {
		g.quietCycle = heap.cycles + 2 // the next one may already be running
	}
	return g.data
}

// fitLargePool adjusts the pool for large bodies to the memory that the stored data leaves. It returns how many bytes
// would fit, which can be more than the pool's capacity. Call it before a large reservation and before its release.
func (s *Server) fitLargePool() int64 {
	if !s.Config.Memory.exist() {
		return math.MaxInt64
	}

	large := &s.bodies.large
	data := s.data.update(sampleHeap(), large.used.Load() > quietPool)
	fits := s.Config.Memory.largePool(data)
	large.withheld.Store(max(large.capacity-fits, 0))
	return fits
}

// checkBodyFits rejects a declared length that the node couldn't accept even if it had no other request.
func (s *Server) checkBodyFits(length int64) error {
	mayBeLarge := length > block || length < 0
	if !mayBeLarge {
		return nil
	}
	if oneClientsShare := s.fitLargePool() / 2; length >= oneClientsShare {
		return errBodyExceedsMemory
	}
	return nil
}

// ReserveItems reserves the given number of bytes for each item of a batch, because a short body can have many items
// with long results. A later call adds only what is missing. It returns errOverloaded if the memory is in use.
func (rq *Request) ReserveItems(items int, each int64) error {
	total := int64(items) * each
	if total <= max(rq.items, block) {
		return nil
	}

	// The pool stops growing with the memory limit, so items are charged less in proportion to the memory beyond it.
	// Without a limit, they are free.
	capacity := rq.Server.bodies.large.capacity
	fits := rq.Server.fitLargePool()
	charge := (total - rq.items) * capacity / max(fits, capacity)

	// A batch that is alone on the node must always fit, and Reserve lets one client have half of the pool.
	charge = min(charge, min(fits, capacity)/2-rq.large)
	rq.items = total
	if charge <= 0 {
		return nil
	}
	return rq.Reserve(charge)
}
