package main

import (
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	queueLimit  = 400
	mostWaiting = 300
	// A release may run a finished job again if it is among the last repeatJobs, or was finished within repeatTime.
	repeatJobs = 100
	repeatTime = 3 * time.Second
)

// A work queue whose releases delete the workers' consumer and create it again. Its worker postpones one job until the next release.
type queue struct {
	stream    string
	limit     int64
	discard   jetstream.DiscardPolicy
	metadata  map[string]string
	published int
	waiting   int
	postponed int // the job's number, or 0
	finished  []finishedJob
	released  time.Time
	// How many jobs had been finished at the last release.
	finishedAtRelease int
}

type finishedJob struct {
	number int
	at     time.Time
}

func (q *queue) declare(p *pod) {
	must(p.primary.CreateStream(ctx, jetstream.StreamConfig{Name: q.stream, Subjects: []string{q.stream + ".>"}, Replicas: 3,
		Retention: jetstream.WorkQueuePolicy, MaxMsgs: q.limit, Discard: q.discard, Metadata: q.metadata}))
	q.createConsumer(p)
}

func (q *queue) createConsumer(p *pod) {
	must(p.primary.CreateConsumer(ctx, q.stream, jetstream.ConsumerConfig{Durable: "worker", AckWait: time.Hour}))
}

func (q *queue) playRound(p *pod) {
	q.publish(p, 1+p.random.Intn(150))
	p.pause(time.Second)
	q.work(p, p.random.Intn(q.waiting+1))
	p.pause(2 * time.Second)
	q.release(p)
	q.work(p, q.waiting-p.random.Intn(1+q.waiting/2))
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
	mustSucceed(p.primary.DeleteConsumer(ctx, q.stream, "worker"))
	q.released, q.finishedAtRelease = time.Now(), len(q.finished)
	if q.postponed != 0 {
		q.postponed = 0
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

// Takes so many jobs that were not finished before, and reports their numbers.
func (q *queue) work(p *pod, count int) {
	consumer := must(p.primary.Consumer(ctx, q.stream, "worker"))
	mayPostpone := p.random.Intn(2) == 0
	var taken []int
	for len(taken) < count {
		message, err := next(consumer)
		if err != nil {
			break
		}
		number := must(strconv.Atoi(string(message.Data())))
		index := slices.IndexFunc(q.finished, func(job finishedJob) bool { return job.number == number })
		if index >= 0 {
			q.judgeRepeat(p, index)
		} else if taken = append(taken, number); mayPostpone && q.postponed == 0 {
			q.postponed = number
			continue
		} else {
			q.finished = append(q.finished, finishedJob{number, time.Now()})
		}
		mustSucceed(message.DoubleAck(ctx))
	}
	q.waiting -= count
	p.observe("took %d of %d jobs: %v", len(taken), count, taken)
}

// Finishes the jobs that wait, and returns their numbers.
func (q *queue) drain(p *pod) []int {
	consumer := must(p.primary.Consumer(ctx, q.stream, "worker"))
	var numbers []int
	for range consumer.CachedInfo().NumPending {
		message := must(consumer.Next(jetstream.FetchMaxWait(patience)))
		numbers = append(numbers, must(strconv.Atoi(string(message.Data()))))
		mustSucceed(message.DoubleAck(ctx))
	}
	return numbers
}

func (q *queue) endDay(p *pod) {
	left := q.drain(p)
	var lost []int
	for number := 1; number <= q.published; number++ {
		isFinished := slices.ContainsFunc(q.finished, func(job finishedJob) bool { return job.number == number })
		if !isFinished && number != q.postponed && !slices.Contains(left, number) {
			lost = append(lost, number)
		}
	}
	p.observe("%s lost %v", q.stream, lost)
}

func (q *queue) judgeRepeat(p *pod, index int) {
	job, newer := q.finished[index], q.finishedAtRelease-index
	if age := q.released.Sub(job.at); newer > repeatJobs && age > repeatTime {
		p.observe("job %d ran again, although %d jobs and %v had passed before the release", job.number, newer, age)
	}
}
