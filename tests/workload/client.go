package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
)

const (
	// opTimeout is the time limit for each operation.
	opTimeout = 3 * time.Second
	// etcd rejects keepalive pings that are less than 5 s apart.
	keepAlive        = 6 * time.Second
	keepAliveTimeout = 3 * time.Second
	// avoidance is how long a member is avoided after an operation on it has failed.
	avoidance      = 5 * time.Second
	reloadInterval = time.Second
)

// credentials are the paths of the CA bundle, the client certificate and its key. If all are empty, the client
// connects without TLS.
type credentials struct{ caFile, certFile, keyFile string }

// load rereads the files. It also returns their digest, so that the caller can detect a change.
func (c credentials) load() (*tls.Config, []byte, error) {
	if c == (credentials{}) {
		return nil, nil, nil
	}
	var texts [3][]byte
	digest := sha256.New()
	for i, file := range []string{c.caFile, c.certFile, c.keyFile} {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, nil, err
		}
		texts[i] = text
		digest.Write(text)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(texts[0]) {
		return nil, nil, fmt.Errorf("%s contains no certificates", c.caFile)
	}
	pair, err := tls.X509KeyPair(texts[1], texts[2])
	if err != nil {
		return nil, nil, fmt.Errorf("%s and %s: %w", c.certFile, c.keyFile, err)
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool, Certificates: []tls.Certificate{pair}}
	return config, digest.Sum(nil), nil
}

// dial creates a client for one member. The client connects in the background.
//
// A write must never be sent twice. By default, etcd's client retries a write that fails with Canceled or
// DeadlineExceeded before its own deadline, whatever its retry policy says. A member whose clock is slightly
// ahead returns those errors, possibly after applying the write. So allow one attempt per call. That leaves
// only gRPC's transparent retry of requests that no server has processed.
func dial(endpoint string, config *tls.Config) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{
		Endpoints:            []string{endpoint},
		TLS:                  config,
		MaxUnaryRetries:      1,
		DialOptions:          []grpc.DialOption{grpc.WithDisableRetry(), grpc.WithChainUnaryInterceptor(failFast)},
		DialKeepAliveTime:    keepAlive,
		DialKeepAliveTimeout: keepAliveTimeout,
		Logger:               zap.NewNop(),
	})
}

// failFast makes a call fail with the connection error if there is no connection. etcd's client would wait
// instead.
func failFast(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	return invoke(ctx, method, request, reply, conn, append(options, grpc.WaitForReady(false))...)
}

// member is the connection to one endpoint.
type member struct {
	*clientv3.Client
	mu         sync.Mutex
	avoidUntil time.Time
}

func (m *member) ready() bool {
	return m.ActiveConnection().GetState() == connectivity.Ready
}

// avoid keeps operations off the member for a while.
func (m *member) avoid() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.avoidUntil = time.Now().Add(avoidance)
}

func (m *member) avoided() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return time.Now().Before(m.avoidUntil)
}

// pool has one connection to each endpoint, and reconnects whenever the credential files change.
//
// One client with all endpoints would spread each process's operations over all members, and a frozen
// member would stall them all.
type pool struct {
	endpoints   []string
	credentials credentials
	mu          sync.RWMutex
	members     []*member
	digest      []byte
}

func newPool(endpoints []string, credentials credentials) (*pool, error) {
	p := &pool{endpoints: endpoints, credentials: credentials}
	if _, err := p.reload(); err != nil {
		return nil, err
	}
	return p, nil
}

// reload reconnects if the credential files have changed.
func (p *pool) reload() (changed bool, err error) {
	config, digest, err := p.credentials.load()
	if err != nil {
		return false, err
	}
	if p.members != nil && bytes.Equal(digest, p.digest) {
		return false, nil
	}
	var members []*member
	for _, endpoint := range p.endpoints {
		client, err := dial(endpoint, config)
		if err != nil {
			closeAll(members)
			return false, fmt.Errorf("%s: %w", endpoint, err)
		}
		members = append(members, &member{Client: client})
	}
	p.mu.Lock()
	old := p.members
	p.members, p.digest = members, digest
	p.mu.Unlock()
	// By then, every operation on the old connections has finished or timed out.
	time.AfterFunc(2*opTimeout, func() { closeAll(old) })
	return true, nil
}

// watch calls reload until the context ends. While the files are being replaced, the key and certificate may
// not match. The existing connections are kept until they do.
func (p *pool) watch(ctx context.Context, reloaded func(error)) {
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	last := ""
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		changed, err := p.reload()
		if changed || err != nil && err.Error() != last {
			reloaded(err)
		}
		last = ""
		if err != nil {
			last = err.Error()
		}
	}
}

// pick returns a connected member, preferring the one at index home. It returns nil if none is connected.
func (p *pool) pick(home int) *member {
	p.mu.RLock()
	defer p.mu.RUnlock()
	var avoided *member
	for i := range p.members {
		m := p.members[(home+i)%len(p.members)]
		switch {
		case !m.ready():
			m.ActiveConnection().Connect()
		case !m.avoided():
			return m
		case avoided == nil:
			avoided = m
		}
	}
	return avoided
}

// await waits until the cluster responds. If the context ends first, it returns the last error.
func (p *pool) await(ctx context.Context, key string) error {
	last := errors.New("no connection")
	for home := 0; ; home++ {
		// Make a call instead of checking the connection's state, because only a call's error says what is wrong.
		p.mu.RLock()
		m := p.members[home%len(p.members)]
		p.mu.RUnlock()
		attempt, cancel := context.WithTimeout(ctx, opTimeout)
		_, err := m.Get(attempt, key)
		cancel()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return last
		}
		last = fmt.Errorf("%s: %w", m.Endpoints()[0], err)
		time.Sleep(100 * time.Millisecond)
	}
}

func (p *pool) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	closeAll(p.members)
}

func closeAll(members []*member) {
	for _, m := range members {
		m.Close()
	}
}
