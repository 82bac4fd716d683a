// A shared counter and a hash ring, as a Go programmer writes them: the ring follows memberlist's
// events. The migration guide's ring is compared with this one.
//
//	ring NAME [SEED]
//
// Each line on stdin is a number to count. The answer is a line of JSON with the total and the owners.
package main

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	pointsPerMember = 64
	keysShown       = 100
)

type application struct {
	sync.Mutex
	counts map[string]int
	// The address of the member at each point of the ring.
	ring map[string]string
}

func hash(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func (a *application) NotifyJoin(node *memberlist.Node) {
	a.Lock()
	defer a.Unlock()
	for index := range pointsPerMember {
		a.ring[hash(fmt.Sprintf("%s#%d", node.Name, index))] = node.Address()
	}
}

func (a *application) NotifyLeave(node *memberlist.Node) {
	a.Lock()
	defer a.Unlock()
	maps.DeleteFunc(a.ring, func(_, address string) bool { return address == node.Address() })
}

func (a *application) NotifyUpdate(*memberlist.Node)   {}
func (a *application) NodeMeta(int) []byte             { return nil }
func (a *application) NotifyMsg([]byte)                {}
func (a *application) GetBroadcasts(int, int) [][]byte { return nil }

func (a *application) LocalState(bool) []byte {
	a.Lock()
	defer a.Unlock()
	state, err := json.Marshal(a.counts)
	check(err)
	return state
}

func (a *application) MergeRemoteState(state []byte, _ bool) {
	var counts map[string]int
	check(json.Unmarshal(state, &counts))
	a.Lock()
	defer a.Unlock()
	for name, count := range counts {
		a.counts[name] = max(a.counts[name], count)
	}
}

func (a *application) count(name string, by int) map[string]any {
	a.Lock()
	defer a.Unlock()
	a.counts[name] += by
	total := 0
	for _, count := range a.counts {
		total += count
	}
	points := slices.Sorted(maps.Keys(a.ring))
	owners := make([]string, keysShown)
	for key := range owners {
		next, _ := slices.BinarySearch(points, hash(strconv.Itoa(key)))
		owners[key] = a.ring[points[next%len(points)]]
	}
	return map[string]any{"total": total, "owners": owners}
}

func main() {
	app := &application{counts: map[string]int{}, ring: map[string]string{}}
	config := memberlist.DefaultLocalConfig()
	config.Name, config.BindAddr, config.BindPort = os.Args[1], "127.0.0.1", 0
	config.Delegate, config.Events = app, app
	config.PushPullInterval = 300 * time.Millisecond
	config.DeadNodeReclaimTime = time.Millisecond
	list, err := memberlist.Create(config)
	check(err)
	_, err = list.Join(os.Args[2:])
	check(err)
	fmt.Println(list.LocalNode().Address())
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		by, err := strconv.Atoi(lines.Text())
		check(err)
		check(json.NewEncoder(os.Stdout).Encode(app.count(config.Name, by)))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
