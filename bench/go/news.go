package main

import (
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// witness is the delegate of a member whose metadata can change. It records when the member first
// and last saw each join, change and leave, by the machine's clock, which all processes share.
type witness struct {
	fixedState
	mutex  sync.Mutex
	meta   []byte
	seenAt map[string]float64
	lastAt map[string]float64
}

func nowMs() float64 { return float64(time.Now().UnixMicro()) / 1000 }

func (w *witness) NodeMeta(int) []byte {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.meta
}

func (w *witness) NotifyJoin(node *memberlist.Node)   { w.saw("join", node) }
func (w *witness) NotifyUpdate(node *memberlist.Node) { w.saw("update", node) }
func (w *witness) NotifyLeave(node *memberlist.Node)  { w.saw("leave", node) }

func (w *witness) saw(kind string, node *memberlist.Node) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.lastAt[kind+" "+node.Name] = nowMs()
	if _, isKnown := w.seenAt[kind+" "+node.Name]; !isKnown {
		w.seenAt[kind+" "+node.Name] = nowMs()
	}
}

// tell lets the first member join the target, change its metadata or leave. It answers with the
// time at which the call began.
func (h *host) tell(asked request) (any, error) {
	member := h.members[0]
	h.witness.mutex.Lock()
	h.witness.meta = []byte(asked.Kind)
	h.witness.mutex.Unlock()
	atMs := nowMs()
	var err error
	switch asked.Kind {
	case "join":
		_, err = member.Join([]string{asked.Target})
	case "update":
		err = member.UpdateNode(time.Minute)
	case "leave":
		err = member.Leave(time.Minute)
	}
	return map[string]any{"atMs": atMs}, err
}

// seen waits until the first member has seen that news of that member, and answers when it did.
func (h *host) seen(asked request) (any, error) {
	for {
		h.witness.mutex.Lock()
		atMs, isKnown := h.witness.seenAt[asked.Kind+" "+asked.Node]
		h.witness.mutex.Unlock()
		if isKnown {
			return map[string]any{"atMs": atMs}, nil
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// lastSeen answers when the first member last saw that member join and fail, or 0 if it never did.
// Go reports a failure as a leave.
func (h *host) lastSeen(asked request) (any, error) {
	h.witness.mutex.Lock()
	defer h.witness.mutex.Unlock()
	return map[string]any{
		"joinedAtMs": h.witness.lastAt["join "+asked.Node],
		"failedAtMs": h.witness.lastAt["leave "+asked.Node],
	}, nil
}
