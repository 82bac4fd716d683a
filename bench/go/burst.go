package main

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// burst lets every member send so many messages at once, and answers when all calls have ended.
func (h *host) burst(asked request) (any, error) {
	nodes := h.members[0].Members()
	index := slices.IndexFunc(nodes, func(node *memberlist.Node) bool { return node.Name == asked.Node })
	if index < 0 {
		return nil, fmt.Errorf("no member is named %q", asked.Node)
	}
	outcomes := make(chan error)
	for _, member := range h.members {
		for range asked.Count {
			go func() { outcomes <- member.SendReliable(nodes[index], asked.Payload) }()
		}
	}
	var failure error
	for range len(h.members) * asked.Count {
		failure = cmp.Or(failure, <-outcomes)
	}
	return map[string]any{}, failure
}

// received waits so long for so many messages, and answers how many have come since the last call.
func (h *host) received(asked request) (any, error) {
	since := time.Now()
	for h.counter.count.Load() < int64(asked.Count) && time.Since(since).Seconds() < asked.Seconds {
		time.Sleep(2 * time.Millisecond)
	}
	return map[string]any{"count": h.counter.count.Swap(0)}, nil
}

// messageCounter is a delegate that counts messages, and does nothing else.
type messageCounter struct {
	fixedState
	count atomic.Int64
}

func (c *messageCounter) NotifyMsg([]byte) { c.count.Add(1) }
