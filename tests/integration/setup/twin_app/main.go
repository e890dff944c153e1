// Seeded nats.go applications that print what they observe, so that twin.py can compare two deployments.
//
// Usage: twin_app declare|day|queues SEED ROUNDS PRIMARY_URL STANDBY_URL CA CREDS_FOLDER
//
// "queues" is a day of only the queues.
//
// Each line of the output is an application's name, a tab and one observation. What an application does depends only on the seed.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const patience = 30 * time.Second

var ctx = context.Background()

// For a request that is repeated.
func briefly() context.Context {
	brief, cancel := context.WithCancel(ctx)
	time.AfterFunc(3*time.Second, cancel)
	return brief
}

type application interface {
	declare(*pod)
	playRound(*pod)
}

// A pod has a connection to each region.
type pod struct {
	name             string
	random           *rand.Rand
	primary, standby jetstream.JetStream
}

func must[T any](value T, err error) T {
	mustSucceed(err)
	return value
}

func mustSucceed(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func (p *pod) observe(format string, values ...any) {
	fmt.Printf("%s\t%s\n", p.name, fmt.Sprintf(format, values...))
}

func (p *pod) anyRegion() jetstream.JetStream {
	if p.random.Intn(2) == 0 {
		return p.primary
	}
	return p.standby
}

func (p *pod) pause(longest time.Duration) {
	time.Sleep(time.Duration(p.random.Int63n(int64(longest))))
}

func connect(url, account string) jetstream.JetStream {
	connection := must(nats.Connect(url, nats.RootCAs(os.Args[6]), nats.Timeout(patience),
		nats.UserCredentials(filepath.Join(os.Args[7], account+".creds"))))
	return must(jetstream.New(connection, jetstream.WithDefaultTimeout(patience)))
}

func main() {
	seed, rounds := must(strconv.ParseInt(os.Args[2], 10, 64)), must(strconv.Atoi(os.Args[3]))
	rows := []struct {
		name, account string
		application
	}{
		{"queue", "shop", &queue{stream: "JOBS"}},
		{"queue that drops old jobs", "shop", &queue{stream: "TASKS", limit: queueLimit, discard: jetstream.DiscardOld}},
		{"interest stream", "shop", &queue{stream: "PRINTS", isInterest: true, limit: queueLimit}},
		{"queue that refuses new jobs", "shop", &queue{stream: "MAIL", limit: queueLimit, discard: jetstream.DiscardNew}},
		{"reads after writes", "shop", &carts{}},
		{"purges", "shop", &events{}},
		{"recreated bucket", "shop", &flags{}},
		{"core subscriber", "shop", &subscriber{}},
		{"replaced objects", "billing", &reports{}},
	}
	var running sync.WaitGroup
	for index, row := range rows {
		p := &pod{row.name, rand.New(rand.NewSource(seed*100 + int64(index))), connect(os.Args[4], row.account), nil}
		if os.Args[1] != "queues" { // on such a day, the standby can be down at any time
			p.standby = connect(os.Args[5], row.account)
		}
		if os.Args[1] == "declare" {
			row.declare(p)
			continue
		}
		q, isQueue := row.application.(*queue)
		if os.Args[1] == "queues" && !isQueue {
			continue
		}
		running.Go(func() {
			for range rounds {
				row.playRound(p)
			}
			if isQueue {
				q.endDay(p)
			}
		})
	}
	running.Wait()
}
