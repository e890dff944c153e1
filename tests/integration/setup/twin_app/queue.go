package main

import (
	"errors"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	queueLimit  = 400
	mostWaiting = 300
)

// A work queue whose releases delete the workers' consumer and create it again. Its worker postpones one job until the next release.
// An interest stream has no releases, because they would drop its messages.
type queue struct {
	stream     string
	isInterest bool
	limit      int64
	discard    jetstream.DiscardPolicy
	published  int
	waiting    int
	postponed  bool
}

// The API fails while the standby is down, with or without farshore.
func insist[T any](call func() (T, error)) T {
	for until := time.Now().Add(5 * patience); time.Now().Before(until); time.Sleep(time.Second) {
		if result, err := call(); err == nil {
			return result
		}
	}
	return must(call())
}

func (q *queue) declare(p *pod) {
	retention := jetstream.WorkQueuePolicy
	if q.isInterest {
		retention = jetstream.InterestPolicy
	}
	must(p.primary.CreateStream(ctx, jetstream.StreamConfig{Name: q.stream, Subjects: []string{q.stream + ".>"}, Replicas: 3,
		Retention: retention, MaxMsgs: q.limit, Discard: q.discard}))
	q.createConsumer(p)
}

func (q *queue) createConsumer(p *pod) {
	insist(func() (jetstream.Consumer, error) {
		return p.primary.CreateConsumer(briefly(), q.stream, jetstream.ConsumerConfig{Durable: "worker", AckWait: time.Hour})
	})
}

func (q *queue) playRound(p *pod) {
	q.publish(p, 1+p.random.Intn(150))
	p.pause(time.Second)
	q.work(p, p.random.Intn(q.waiting+1), true)
	p.pause(2 * time.Second)
	q.release(p)
	q.work(p, q.waiting-p.random.Intn(1+q.waiting/2), true)
}

func (q *queue) publish(p *pod, count int) {
	for range min(count, mostWaiting-q.waiting) {
		q.published++
		q.waiting++
		if _, err := p.primary.Publish(ctx, q.stream+".new", []byte(strconv.Itoa(q.published))); err != nil {
			p.observe("job %d was refused: %v", q.published, err)
		}
	}
}

func (q *queue) release(p *pod) {
	if q.isInterest {
		return
	}
	insist(func() (bool, error) {
		if err := p.primary.DeleteConsumer(briefly(), q.stream, "worker"); !errors.Is(err, jetstream.ErrConsumerNotFound) {
			return true, err
		}
		return true, nil
	})
	if q.postponed {
		q.postponed = false
		q.waiting++
	}
	if p.random.Intn(3) > 0 {
		q.publish(p, p.random.Intn(30))
		p.pause(4 * time.Second)
	}
	q.createConsumer(p)
}

// Any server may refuse or lose the first pull of a consumer that was just created, so a worker pulls again.
func next(consumer jetstream.Consumer) (jetstream.Msg, error) {
	message, err := consumer.Next(jetstream.FetchMaxWait(patience / 3))
	if err == nil {
		return message, nil
	}
	time.Sleep(time.Second)
	return consumer.Next(jetstream.FetchMaxWait(patience / 3))
}

// Takes so many jobs, and reports their numbers.
func (q *queue) work(p *pod, count int, mayPostpone bool) {
	consumer := insist(func() (jetstream.Consumer, error) { return p.primary.Consumer(briefly(), q.stream, "worker") })
	mayPostpone = p.random.Intn(2) == 0 && mayPostpone && !q.isInterest
	var taken []string
	for len(taken) < count {
		message, err := next(consumer)
		if err != nil {
			break
		}
		if taken = append(taken, string(message.Data())); mayPostpone && !q.postponed {
			q.postponed = true
		} else {
			mustSucceed(message.DoubleAck(ctx))
		}
	}
	q.waiting -= count
	p.observe("took %d of %d jobs: %v", len(taken), count, taken)
	if !q.isInterest { // a finished job leaves a moment after its acknowledgement, and a release before that runs it again
		q.observeSize(p)
	}
}

func (q *queue) observeSize(p *pod) {
	wanted, held := uint64(q.waiting), uint64(0)
	if q.postponed {
		wanted++
	}
	for range 25 {
		held = insist(func() (jetstream.Stream, error) { return p.primary.Stream(briefly(), q.stream) }).CachedInfo().State.Msgs
		if held == wanted {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	p.observe("%s has %d jobs, of which %d are unfinished", q.stream, held, wanted)
}

// Leaves the queue empty.
func (q *queue) endDay(p *pod) {
	q.release(p)
	q.work(p, q.waiting, false)
	q.observeSize(p)
}
