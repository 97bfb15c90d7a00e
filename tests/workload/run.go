package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// runOptions are the flags of the run command.
type runOptions struct {
	endpoints   []string
	credentials credentials
	history     string
	clients     int
	keys        int
	rate        int
	duration    time.Duration
}

const (
	// startTimeout is how long to wait for the cluster's first response.
	startTimeout = 20 * time.Second
	// readyInterval is how often a client checks for a connection while it has none.
	readyInterval = 20 * time.Millisecond
	// patience is how long a client waits for a response before it moves to another member, as a new process. A
	// member without a leader holds on to requests. If every client waited for those, the gap between writes would
	// be a whole opTimeout, however short the election.
	patience = 300 * time.Millisecond
)

// run is the state of a run in progress.
type run struct {
	options runOptions
	id      string
	pool    *pool
	clock   clock
	record  *recorder
	stats   *stats
	// latest has each key's last known value, which the next CAS expects.
	latest []atomic.Pointer[string]
	// open tracks the operations in flight.
	open sync.WaitGroup
	// process is the highest process number assigned so far.
	process atomic.Int64
}

// runWorkload reads and writes until the context ends or the time limit is reached, and returns a summary.
func runWorkload(ctx context.Context, options runOptions) (Summary, error) {
	file, err := os.OpenFile(options.history, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return Summary{}, err
	}
	defer file.Close()
	pool, err := newPool(options.endpoints, options.credentials)
	if err != nil {
		return Summary{}, err
	}
	defer pool.close()
	r := &run{
		options: options,
		// Use unique keys and values, so that data and delayed writes from earlier runs cannot affect this one.
		id:     fmt.Sprintf("%08x", rand.Uint32()),
		pool:   pool,
		clock:  newClock(),
		record: newRecorder(file),
		latest: make([]atomic.Pointer[string], options.keys),
	}
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := pool.await(starting, r.key(0)); err != nil {
		return Summary{}, fmt.Errorf("the cluster does not respond: %w", err)
	}
	fmt.Fprintln(os.Stderr, "running")
	r.stats = newStats(r.clock.now())
	r.work(ctx)
	r.record.add(Op{Kind: End, OK: true, CallNs: r.clock.now()})
	if r.record.err != nil {
		return Summary{}, fmt.Errorf("%s: %w", options.history, r.record.err)
	}
	return r.stats.summary(r.clock.now()), nil
}

func (r *run) key(n int) string {
	return fmt.Sprintf("/workload/%s/%d", r.id, n)
}

// work runs the clients and watches the credential files, until the context ends or the time limit is reached.
func (r *run) work(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, r.options.duration)
	defer cancel()
	var clients sync.WaitGroup
	turns := make(chan struct{})
	r.process.Store(int64(r.options.clients) - 1)
	for n := range r.options.clients {
		clients.Go(func() { r.client(n, turns) })
	}
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		r.pool.watch(ctx, func(err error) {
			if err != nil {
				fmt.Fprintf(os.Stderr, "keeping the current credentials: %v\n", err)
				return
			}
			fmt.Fprintln(os.Stderr, "the credentials have changed; reconnecting")
		})
	}()
	r.pace(ctx, turns)
	close(turns)
	clients.Wait()
	r.open.Wait()
	<-watching
}

// pace hands out turns at the configured rate. A turn is dropped if no client is free.
func (r *run) pace(ctx context.Context, turns chan<- struct{}) {
	ticker := time.NewTicker(time.Second / time.Duration(r.options.rate))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		select {
		case turns <- struct{}{}:
		default:
		}
	}
}

// client performs one operation per turn. Even-numbered clients write, and odd-numbered ones read. After an
// unknown outcome or a late response, a client continues as a new process.
func (r *run) client(n int, turns <-chan struct{}) {
	process := n
	written := 0
	for range turns {
		m := r.pool.pick(n)
		if m == nil {
			time.Sleep(readyInterval)
			continue
		}
		key := rand.IntN(r.options.keys)
		op := Op{Client: process, Kind: Get, Key: r.key(key)}
		if n%2 == 0 {
			op.Kind = Put
			op.Value = fmt.Sprintf("%s-%d-%d", r.id, n, written)
			written++
			if rand.IntN(2) == 0 {
				op.Kind = CAS
				if latest := r.latest[key].Load(); latest != nil {
					op.Expected = *latest
				}
			}
		}
		answered := make(chan bool, 1)
		r.open.Go(func() { answered <- r.perform(m, key, op) })
		select {
		case ok := <-answered:
			if ok {
				continue
			}
		case <-time.After(patience):
		}
		m.avoid()
		process = int(r.process.Add(1))
	}
}

// perform runs an operation, counts and records it, and reports whether it got a response.
func (r *run) perform(m *member, key int, op Op) bool {
	floor := r.stats.revision()
	op = do(m, op, r.clock)
	r.stats.add(op, floor)
	if op.OK {
		r.remember(key, op)
	}
	// A failed read has no effect, so the history does not need it.
	if op.OK || op.Kind != Get {
		r.record.add(op)
	}
	return op.OK
}

// remember stores the key's last known value.
func (r *run) remember(key int, op Op) {
	value := op.Output
	if op.wrote() {
		value = op.Value
	}
	r.latest[key].Store(&value)
}
