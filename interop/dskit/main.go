// A member built on dskit, the library under Loki, Mimir and Tempo. It takes dskit's own
// -memberlist.* flags, and answers commands on standard input:
//
//	register N   puts N instances of 128 tokens each into the ring, in one change
//	members      prints the status page of dskit's memberlist, as JSON
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"net/http/httptest"
	"os"
	"time"

	"github.com/go-kit/log"
	"github.com/grafana/dskit/kv/codec"
	"github.com/grafana/dskit/kv/memberlist"
	"github.com/grafana/dskit/ring"
	"github.com/grafana/dskit/services"
	"github.com/prometheus/client_golang/prometheus"
)

const tokensPerInstance = 128

// literal stands in for DNS, since the tests give only IP addresses.
type literal struct{ addresses []string }

func (l *literal) Resolve(_ context.Context, addresses []string) error {
	l.addresses = addresses
	return nil
}

func (l *literal) Addresses() []string { return l.addresses }

func main() {
	var config memberlist.KVConfig
	config.RegisterFlags(flag.CommandLine)
	flag.Parse()
	config.Codecs = []codec.Codec{ring.GetCodec()}
	logger := log.NewLogfmtLogger(log.NewSyncWriter(os.Stderr))
	service := memberlist.NewKVInitService(&config, logger, &literal{}, prometheus.NewRegistry())
	check(services.StartAndAwaitRunning(context.Background(), service))
	store, err := service.GetMemberlistKV()
	check(err)
	check(store.AwaitRunning(context.Background()))
	fmt.Println("listening on", store.GetListeningPort())

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var count int
		if _, err := fmt.Sscanf(lines.Text(), "register %d", &count); err == nil {
			check(register(store, count))
			fmt.Println("registered", count)
			continue
		}
		request, page := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
		request.Header.Set("Accept", "application/json")
		service.ServeHTTP(page, request)
		fmt.Println("members", page.Body.String())
	}
}

func register(store *memberlist.KV, count int) error {
	change := func(current any) (any, bool, error) {
		description := ring.GetOrCreateRingDesc(current)
		for range count {
			number := len(description.Ingesters)
			tokens := make([]uint32, tokensPerInstance)
			for index := range tokens {
				// An odd factor spreads the tokens over the ring and keeps them distinct.
				tokens[index] = uint32(number*tokensPerInstance+index+1) * 2654435761
			}
			id := fmt.Sprintf("ingester-%d", number)
			description.Ingesters[id] = ring.InstanceDesc{
				Id: id, Addr: fmt.Sprintf("127.0.0.1:%d", 9000+number), Zone: "zone-a",
				State: ring.ACTIVE, Tokens: tokens, Timestamp: time.Now().Unix(),
			}
		}
		return description, true, nil
	}
	return store.CAS(context.Background(), "collectors/ring", ring.GetCodec(), change)
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
