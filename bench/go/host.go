package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"math"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// host has members of the real memberlist in this process.
type host struct {
	members []*memberlist.Memberlist
	log     verdictLog
	counter messageCounter
	witness witness
}

// start creates members on free ports of 127.0.0.1, or of Host, with LAN settings. Quiet ones do
// nothing by themselves: they answer.
func (h *host) start(asked request) (any, error) {
	addresses := []string{}
	state := make(fixedState, asked.StateBytes)
	rand.Read(state)
	for index := range asked.Members {
		config := memberlist.DefaultLANConfig()
		config.Name = fmt.Sprintf("member-%04d", index)
		if asked.Name != "" {
			config.Name = asked.Name
		}
		config.BindAddr, config.BindPort, config.AdvertisePort = cmp.Or(asked.Host, "127.0.0.1"), 0, 0
		config.EnableCompression = asked.Compression
		config.SecretKey = asked.Key
		if asked.RetransmitMult > 0 {
			config.RetransmitMult = asked.RetransmitMult
		}
		if len(state) > 0 {
			config.Delegate = state
		}
		if asked.Counting {
			config.Delegate = &h.counter
		}
		if asked.Witness {
			h.witness.seenAt = map[string]float64{}
			h.witness.lastAt = map[string]float64{}
			config.Delegate, config.Events = &h.witness, &h.witness
		}
		if asked.Quiet {
			config.ProbeInterval, config.GossipInterval, config.PushPullInterval = 0, 0, 0
		}
		// A logger that discards formats nothing, which is the cheapest that memberlist can have.
		config.Logger = log.New(io.Discard, "", 0)
		if asked.Log {
			config.Logger = log.New(&h.log, "", 0)
		}
		member, err := memberlist.Create(config)
		if err != nil {
			return nil, err
		}
		h.members = append(h.members, member)
		addresses = append(addresses, member.LocalNode().Address())
	}
	return map[string]any{"addresses": addresses}, nil
}

// join lets all join the target at once, each again every second until it succeeds.
func (h *host) join(asked request) (any, error) {
	for _, member := range h.members {
		go func() {
			for {
				if joined, _ := member.Join([]string{asked.Target}); joined > 0 {
					return
				}
				time.Sleep(time.Second)
			}
		}()
	}
	return map[string]any{}, nil
}

// pull lets one member join the target.
func (h *host) pull(asked request) (any, error) {
	_, err := h.members[asked.Index].Join([]string{asked.Target})
	return map[string]any{}, err
}

// counts tells how many members each member sees: the fewest, the most.
func (h *host) counts(request) (any, error) {
	fewest, most := math.MaxInt, 0
	for _, member := range h.members {
		seen := member.NumMembers()
		fewest, most = min(fewest, seen), max(most, seen)
	}
	return map[string]any{"fewest": fewest, "most": most}, nil
}

// untilCount answers when the first member sees exactly so many.
func (h *host) untilCount(asked request) (any, error) {
	for h.members[0].NumMembers() != asked.Count {
		time.Sleep(5 * time.Millisecond)
	}
	return map[string]any{}, nil
}

// verdicts tells what members said of each other so far, read from the log, where there is one.
func (h *host) verdicts(request) (any, error) {
	return map[string]any{"suspected": h.log.suspected.Load(), "streams": h.log.streams.Load()}, nil
}

// verdictLog counts suspicions and accepted streams, which Go reports only in its log.
type verdictLog struct {
	suspected, streams atomic.Int64
}

func (l *verdictLog) Write(line []byte) (int, error) {
	switch {
	case bytes.Contains(line, []byte("no acks received")):
		l.suspected.Add(1)
	case bytes.Contains(line, []byte("Stream connection")):
		l.streams.Add(1)
	}
	return len(line), nil
}

// fixedState is a delegate that sends the same user state in every push/pull, and does nothing else.
type fixedState []byte

func (s fixedState) LocalState(bool) []byte        { return s }
func (fixedState) MergeRemoteState([]byte, bool)   {}
func (fixedState) NodeMeta(int) []byte             { return nil }
func (fixedState) NotifyMsg([]byte)                {}
func (fixedState) GetBroadcasts(int, int) [][]byte { return nil }
