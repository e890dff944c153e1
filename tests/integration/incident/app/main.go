// The applications of the incident harness. They use nats.go as any application would, and print a ledger: one JSON
// object on each line, for everything that they were promised or given. audit.py describes the events.
//
//	app -servers URLS [-creds FILE] [-ca FILE] -streams FILE -name NAME [-seed N] [-switches FOLDER] MODE [ARGUMENT]...
//
//	service                  declares once, and then publishes, consumes, watches and competes for the lock
//	pod                      restarts for ever; each start declares everything in a retry loop, and writes once
//	tenant [URLS]            creates everything through those servers, if given, and then is a service that declares nothing
//	delete                   deletes everything, and exits
//	probe                    publishes once to each stream, and reports whether that was acknowledged
//	deploy                   creates or updates everything, and exits
//	verify                   reports paused and leftover consumers, repeats each plain create, and reports those that are refused
//	read SUFFIX              reports the id of each message in each stream, or with a suffix in its mirror
//	get                      reports what direct gets return for the Keys of each bucket, and downloads those of an object store
//	fill STREAM COUNT BYTES  publishes, or replaces one object, and exits
//
// SIGUSR1 ends a service's writes, and starts its offline consumers. The folder of -switches may have these files:
//
//	calm    services write half as often, and pods pause between their lives
//	idle    the same, but each such pause is ten times as long
//	paused  nothing is written to streams with one replica
//
// A large stream or bucket has ballast: messages on the subjects PREFIX.ballast.N, which no consumer or watcher gets.
// Its consumers leave some deliveries unacknowledged, and each service keeps getting the keys of a large bucket.
// values.go has the keys that are overwritten and deleted, the objects, and the checksums of payloads and headers.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	requestTimeout = 3 * time.Second
	exitTimeout    = 2 * time.Minute // for the modes that exit
	lease          = 3 * time.Second // how long a renewal lets its sender hold the lock
	takeover       = 5 * time.Second // how long a rival must see no renewal
)

// One entry of the -streams file. It has either Config, Bucket or Objects.
type stream struct {
	Name      string
	Config    *jetstream.StreamConfig
	Bucket    *jetstream.KeyValueConfig
	Objects   *jetstream.ObjectStoreConfig
	Keys      []string // for the mode get
	Consumers []string
	Offline   []string // those of Consumers that get no message until the writes have ended
	Push      []string // those of Consumers that push to a queue group
	Ballast   int      // the number of such messages
	Declare   string   // "create", "update" (create or update), or "both" for either at random
	IsLock    bool     `json:"is_lock"`
	// An ordered consumer reads the stream. A bucket always has a watcher.
	IsFollowed bool `json:"is_followed"`
	// Each service overwrites keys or objects of its own.
	IsOverwritten bool `json:"is_overwritten"`
	// Each service keeps declaring the consumers.
	IsRedeclared bool `json:"is_redeclared"`
	// No stream has this name any more, so a get without a response is not repeated.
	IsGone bool `json:"is_gone"`
}

// prefix starts each of its subjects, and has the final dot.
func (s stream) prefix() string {
	if s.Bucket != nil {
		return "$KV." + s.Bucket.Bucket + "."
	}
	if s.Objects != nil {
		return "$O." + s.Objects.Bucket + ".M."
	}
	return strings.TrimRight(s.Config.Subjects[0], "*>")
}

func (s stream) replicas() int {
	if s.Bucket != nil {
		return s.Bucket.Replicas
	}
	if s.Objects != nil {
		return s.Objects.Replicas
	}
	return s.Config.Replicas
}

// filter leaves out the ballast and the chunks of objects. It is empty if there are none.
func (s stream) filter() string {
	if s.Ballast == 0 && s.Objects == nil {
		return ""
	}
	return s.prefix() + "*"
}

type fields map[string]any

var (
	servers     = flag.String("servers", "", "URLs, separated by commas")
	creds       = flag.String("creds", "", "a credentials file")
	ca          = flag.String("ca", "", "the servers' CA certificate")
	streamsPath = flag.String("streams", "", "a JSON file with the streams")
	name        = flag.String("name", "app", "unique in the ledger")
	seed        = flag.Uint64("seed", 0, "picks the pauses")
	switches    = flag.String("switches", "", "a folder whose files change the workload")

	mutex sync.Mutex // guards the output and dice
	dice  *rand.Rand
)

func seconds(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }

func record(event, stream string, line fields) {
	line["at"], line["by"], line["event"], line["stream"] = seconds(time.Now()), *name, event, stream
	mutex.Lock()
	defer mutex.Unlock()
	check(json.NewEncoder(os.Stdout).Encode(line))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func pick(low, high int) int {
	mutex.Lock()
	defer mutex.Unlock()
	return low + dice.IntN(high-low+1)
}

// pause returns false if the context ended first.
func pause(ctx context.Context, lowMs, highMs int) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(time.Duration(pick(lowMs, highMs)) * time.Millisecond):
		return true
	}
}

func isOn(name string) bool {
	_, err := os.Stat(filepath.Join(*switches, name))
	return *switches != "" && err == nil
}

// rest waits for up to the given time, while the workload is calm or idle. It returns false if the context ended first.
func rest(ctx context.Context, lowMs, highMs int) bool {
	for left := pick(lowMs, highMs); left > 0; {
		isIdle := isOn("idle")
		if !isIdle && !isOn("calm") || !pause(ctx, 200, 200) {
			break
		}
		if isIdle {
			left -= 20
		} else {
			left -= 200
		}
	}
	return ctx.Err() == nil
}

func once(ctx context.Context, request func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return request(ctx)
}

// retry returns nil, or the last error once the context has ended.
func retry(ctx context.Context, request func(context.Context) error) error {
	for {
		if err := once(ctx, request); err == nil || !pause(ctx, 100, 400) {
			return err
		}
	}
}

// forOneMessage starts the time limit again, because the time for all messages grows with the incident.
func forOneMessage(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), exitTimeout)
}

func connect(role string) jetstream.JetStream { return connectTo(*servers, role) }

func connectTo(urls, role string, more ...nats.Option) jetstream.JetStream {
	options := []nats.Option{nats.Name(role), nats.MaxReconnects(-1), nats.RetryOnFailedConnect(true),
		nats.ReconnectWait(250 * time.Millisecond), nats.ReconnectJitter(100*time.Millisecond, 100*time.Millisecond),
		nats.ReconnectBufSize(-1), nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { log.Print(err) })}
	if *creds != "" {
		options = append(options, nats.UserCredentials(*creds))
	}
	if *ca != "" {
		options = append(options, nats.RootCAs(*ca))
	}
	conn, err := nats.Connect(urls, append(options, more...)...)
	check(err)
	js, err := jetstream.New(conn)
	check(err)
	return js
}

// client has the handles that an application gets when it declares a stream.
type client struct {
	stream
	js      jetstream.JetStream
	kv      jetstream.KeyValue
	store   jetstream.ObjectStore
	durable map[string]jetstream.Consumer
	push    map[string]jetstream.PushConsumer
}

// forEach runs work for all streams at once, and waits for it.
func forEach(js jetstream.JetStream, work func(*client)) {
	var streams []stream
	var group sync.WaitGroup
	text, err := os.ReadFile(*streamsPath)
	check(err)
	check(json.Unmarshal(text, &streams))
	for _, s := range streams {
		group.Go(func() {
			work(&client{stream: s, js: js, durable: map[string]jetstream.Consumer{}, push: map[string]jetstream.PushConsumer{}})
		})
	}
	group.Wait()
}

func (c *client) consumerConfig(durable string) jetstream.ConsumerConfig {
	return jetstream.ConsumerConfig{Durable: durable, AckPolicy: jetstream.AckExplicitPolicy, AckWait: 5 * time.Second,
		FilterSubject: c.filter()}
}

// redeclare declares a pull consumer for ever. After a failure it tries again at once, so it is among the first to find a new stream.
func (c *client) redeclare(ctx context.Context, durable string) {
	for pause(ctx, 20, 40) {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		_, err := c.js.CreateOrUpdateConsumer(attempt, c.Name, c.consumerConfig(durable))
		cancel()
		if err == nil {
			record("redeclared", c.Name, fields{"consumer": durable})
			pause(ctx, 100, 300)
			rest(ctx, 1000, 2000)
		}
	}
}

func (c *client) declare(ctx context.Context) (err error) {
	mayUpdate := c.Declare == "update" || c.Declare == "both" && pick(0, 1) == 1
	defer func() { c.noteRejection(err, "declare") }()
	switch {
	case c.Objects != nil && mayUpdate:
		c.store, err = c.js.CreateOrUpdateObjectStore(ctx, *c.Objects)
	case c.Objects != nil:
		c.store, err = c.js.CreateObjectStore(ctx, *c.Objects)
	case c.Bucket != nil && mayUpdate:
		c.kv, err = c.js.CreateOrUpdateKeyValue(ctx, *c.Bucket)
	case c.Bucket != nil:
		c.kv, err = c.js.CreateKeyValue(ctx, *c.Bucket)
	case mayUpdate:
		_, err = c.js.CreateOrUpdateStream(ctx, *c.Config)
	default:
		_, err = c.js.CreateStream(ctx, *c.Config)
	}
	for _, durable := range c.Consumers {
		config := c.consumerConfig(durable)
		if err == nil && slices.Contains(c.Push, durable) {
			config.DeliverSubject, config.DeliverGroup = "deliver."+durable, durable
			c.push[durable], err = c.js.CreateOrUpdatePushConsumer(ctx, c.Name, config)
		} else if err == nil {
			c.durable[durable], err = c.js.CreateOrUpdateConsumer(ctx, c.Name, config)
		}
	}
	if err == nil && c.Ballast > 0 && c.Config != nil && c.Config.Retention == jetstream.WorkQueuePolicy { // or a mirror would consume it
		_, err = c.js.CreateOrUpdateConsumer(ctx, c.Name, jetstream.ConsumerConfig{Durable: "idle", FilterSubject: c.prefix() + "ballast.*"})
	}
	return err
}

// noteRejection records an error with which the servers have responded to a request, and returns whether it is one.
func (c *client) noteRejection(err error, request string) bool {
	var rejection *jetstream.APIError
	if !errors.As(err, &rejection) {
		return false
	}
	record("rejected", c.Name, fields{"request": request, "code": rejection.ErrorCode, "error": rejection.Description})
	return true
}

// noteFailure records a write that was rejected, or that may have been stored.
func (c *client) noteFailure(err error, id string, sent float64) {
	if !c.noteRejection(err, "write") && !errors.Is(err, jetstream.ErrNoStreamResponse) && !errors.Is(err, nats.ErrReconnectBufExceeded) {
		record("unanswered", c.Name, fields{"id": id, "sent": sent})
	}
}

// attach gets the handles of what exists.
func (c *client) attach(ctx context.Context) (err error) {
	if c.Objects != nil {
		c.store, err = c.js.ObjectStore(ctx, c.Objects.Bucket)
	}
	if c.Bucket != nil {
		c.kv, err = c.js.KeyValue(ctx, c.Bucket.Bucket)
	}
	for _, durable := range c.Consumers {
		if err == nil {
			c.durable[durable], err = c.js.Consumer(ctx, c.Name, durable)
		}
	}
	return err
}

// remove takes "not found" for success, because the response to an earlier attempt may have been lost.
func (c *client) remove(ctx context.Context) error {
	if err := c.js.DeleteStream(ctx, c.Name); !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	return nil
}

func (c *client) probe(ctx context.Context) error {
	_, err := c.js.Publish(ctx, c.prefix()+"probe", []byte("probe"), jetstream.WithRetryAttempts(0))
	if err == nil {
		record("accepted", c.Name, fields{})
	}
	return err
}

// write sends one message, or puts one new key, until it is acknowledged.
func (c *client) write(ctx context.Context, id string, padding int) error {
	message := &nats.Msg{Subject: c.prefix() + id, Data: payloadOf(id, padding)}
	if c.Bucket == nil {
		pattern := cmp.Or(c.filter(), c.Config.Subjects[pick(0, len(c.Config.Subjects)-1)])
		message.Subject, message.Header = pattern[:len(pattern)-1]+"new", headersOf(id)
	}
	return retry(ctx, func(ctx context.Context) (err error) {
		var seq uint64
		var ack *jetstream.PubAck
		if c.isPaused() {
			return errPaused
		}
		sent := seconds(time.Now())
		if c.Bucket != nil {
			seq, err = c.kv.Put(ctx, id, message.Data)
		} else if ack, err = c.js.PublishMsg(ctx, message, jetstream.WithMsgID(id), jetstream.WithRetryAttempts(0)); err == nil {
			seq = ack.Sequence
		}
		if err == nil && seq == 0 { // nats-server 2.10 has not stored it (docs/variants/older-servers.md), and would answer a resend alike
			record("unanswered", c.Name, fields{"id": id, "sent": sent})
		} else if err == nil {
			line := describe(message.Subject, message.Header, message.Data, seq)
			line["sent"] = sent
			record("written", c.Name, line)
		} else {
			c.noteFailure(err, id, sent)
		}
		return err
	})
}

var errPaused = errors.New("the writes are paused")

func (c *client) isPaused() bool { return c.replicas() == 1 && isOn("paused") }

// consume calls Consume once, as most applications do. A loop that ends stays ended.
func (c *client) consume(durable string) {
	handle := func(message jetstream.Msg) {
		meta, err := message.Metadata()
		check(err)
		line := describe(message.Subject(), message.Headers(), message.Data(), meta.Sequence.Stream)
		line["consumer"], line["via"], line["attempt"] = durable, meta.Stream, meta.NumDelivered
		if c.Ballast > 0 && meta.NumDelivered == 1 && pick(1, 25) == 1 { // as if its worker had died
			record("dropped", c.Name, line)
			return
		}
		record("delivered", c.Name, line)
		go func() {
			if once(context.Background(), message.DoubleAck) == nil {
				record("acked", c.Name, line)
			}
		}()
	}
	onError := jetstream.ConsumeErrHandler(func(_ jetstream.ConsumeContext, err error) { log.Print(c.Name, " ", durable, ": ", err) })
	var loop jetstream.ConsumeContext
	var err error
	if consumer, isPush := c.push[durable]; isPush {
		loop, err = consumer.Consume(handle, onError)
	} else {
		loop, err = c.durable[durable].Consume(handle, jetstream.PullMaxMessages(50), jetstream.PullExpiry(5*time.Second), onError)
	}
	if err == nil {
		<-loop.Closed()
	}
	record("ended", c.Name, fields{"loop": "the Consume of " + durable})
}

func (c *client) watch() {
	var watcher jetstream.KeyWatcher
	check(retry(context.Background(), func(context.Context) (err error) {
		keys := cmp.Or(strings.TrimPrefix(c.filter(), c.prefix()), jetstream.AllKeys)
		watcher, err = c.kv.Watch(context.Background(), keys) // its context is the watcher's lifetime
		return err
	}))
	for entry := range watcher.Updates() {
		if entry != nil && strings.HasPrefix(entry.Key(), latestPrefix) {
			record("saw", c.Name, describeValue(entry.Key(), idOf(entry.Value()), entry.Value(), entry.Operation() != jetstream.KeyValuePut))
		} else if entry != nil {
			record("watched", c.Name, fields{"id": entry.Key(), "seq": entry.Revision(), "payload": checksum(entry.Value())})
		}
	}
	record("ended", c.Name, fields{"loop": "the watcher"})
}

func (c *client) follow() {
	var loop jetstream.ConsumeContext
	check(retry(context.Background(), func(ctx context.Context) error {
		consumer, err := c.js.OrderedConsumer(ctx, c.Name, jetstream.OrderedConsumerConfig{})
		if err != nil {
			return err
		}
		loop, err = consumer.Consume(func(message jetstream.Msg) {
			meta, err := message.Metadata()
			check(err)
			record("watched", c.Name, describe(message.Subject(), message.Headers(), message.Data(), meta.Sequence.Stream))
		}, jetstream.PullExpiry(5*time.Second))
		return err
	}))
	<-loop.Closed()
	record("ended", c.Name, fields{"loop": "the ordered consumer"})
}

// get reads the ballast and the keys that this service has written. Only some successes are recorded, to keep the ledger short.
func (c *client) get(ctx context.Context, written *atomic.Int64) {
	for n := 0; pause(ctx, 30, 70); n++ {
		key := fmt.Sprint("ballast.", pick(0, c.Ballast-1))
		if count := int(written.Load()); count > 0 && pick(0, 1) == 1 {
			key = fmt.Sprint(*name, "-", pick(0, count-1))
		}
		go once(ctx, func(ctx context.Context) error {
			_, err := c.kv.Get(ctx, key)
			if errors.Is(err, jetstream.ErrKeyNotFound) {
				record("missed", c.Name, fields{"id": key})
			} else if err == nil && n%10 == 0 {
				record("got", c.Name, fields{"id": key})
			}
			return err
		})
	}
}

// compete is a leader election. The holder renews the key by its revision, and a rival replaces a revision that stays.
func (c *client) compete(ctx context.Context) {
	var held, seen uint64
	var seenAt time.Time
	for pause(ctx, 400, 600) {
		_ = once(ctx, func(ctx context.Context) error { // after an error, the next round starts as a rival
			expected := held
			held = 0
			if expected == 0 {
				entry, err := c.kv.Get(ctx, "leader")
				if err == nil {
					if expected = entry.Revision(); expected != seen {
						seen, seenAt = expected, time.Now()
					}
					if time.Since(seenAt) < takeover {
						return nil
					}
				} else if !errors.Is(err, jetstream.ErrKeyNotFound) {
					return err
				}
			}
			sent := time.Now()
			revision, err := c.kv.Update(ctx, "leader", []byte(*name), expected)
			if err == nil {
				held = revision
				record("locked", c.Name, fields{"until": seconds(sent.Add(lease)), "seq": revision})
			}
			return err
		})
	}
}

func runService(js jetstream.JetStream, prepare func(*client, context.Context) error) {
	writing, stop := signal.NotifyContext(context.Background(), syscall.SIGUSR1)
	defer stop()
	forEach(js, func(c *client) {
		check(retry(context.Background(), func(ctx context.Context) error { return prepare(c, ctx) }))
		record("started", c.Name, fields{})
		for _, durable := range c.Consumers {
			if c.IsRedeclared {
				go c.redeclare(writing, durable)
			}
			go func() {
				if slices.Contains(c.Offline, durable) {
					<-writing.Done()
				}
				c.consume(durable)
			}()
		}
		if c.IsLock {
			c.compete(writing)
			return
		}
		if c.IsOverwritten {
			go c.overwrite(writing)
		}
		if c.Objects != nil {
			return
		}
		var written atomic.Int64
		if c.Bucket != nil {
			go c.watch()
		} else if c.IsFollowed {
			go c.follow()
		}
		if c.Bucket != nil && c.Ballast > 0 {
			go c.get(writing, &written)
		}
		for n := 0; pause(writing, 150, 500) && rest(writing, 150, 400); n++ {
			if c.write(writing, fmt.Sprint(*name, "-", n), 0) == nil { // it fails only when the writes end
				written.Add(1)
			}
		}
	})
	select {}
}

// runTenant prefers the first of its servers, so that its readers are ahead of a mirror in the other region.
func runTenant(createAt string) {
	if createAt != "" {
		js := connectTo(createAt, "tenant")
		forEach(js, func(c *client) {
			check(retry(context.Background(), c.declare))
			record("created", c.Name, fields{})
		})
		js.Conn().Close()
	}
	runService(connectTo(*servers, "tenant", nats.DontRandomize()), (*client).attach)
}

// runPod lives for longer each time that it could not declare everything, so that slow servers do not keep it from ever starting.
func runPod() {
	for n, stretch := 0, 1; ; n++ {
		var hasFailed atomic.Bool
		js := connect("pod")
		life, cancel := context.WithTimeout(context.Background(), time.Duration(stretch*pick(1000, 3000))*time.Millisecond)
		forEach(js, func(c *client) {
			if !pause(life, 0, 500) {
				return
			}
			began := seconds(time.Now())
			if err := retry(life, c.declare); err != nil {
				record("undeclared", c.Name, fields{"began": began, "error": err.Error()})
				hasFailed.Store(true)
				return
			}
			record("declared", c.Name, fields{"began": began})
			if !c.IsLock && c.Objects == nil {
				_ = c.write(life, fmt.Sprint(*name, "-", n), 0) // it fails only when the pod ends
			}
		})
		<-life.Done()
		cancel()
		js.Conn().Close()
		if stretch = min(2*stretch, 4); !hasFailed.Load() {
			stretch = 1
			rest(context.Background(), 2000, 4000)
		}
	}
}

func (c *client) reportConsumers(ctx context.Context, handle jetstream.Stream) error {
	if len(c.Consumers) == 0 {
		return nil
	}
	list := handle.ListConsumers(ctx)
	for info := range list.Info() {
		if info.Paused {
			record("paused", c.Name, fields{"consumer": info.Name})
		}
		isOfMirror := info.Name == "FARSHORE_HOLD" || strings.HasPrefix(info.Name, "FARSHORE_MIRROR_")
		if strings.HasPrefix(info.Name, "FARSHORE_") && !isOfMirror {
			record("leftover", c.Name, fields{"consumer": info.Name})
		}
	}
	return list.Err()
}

// verify does not repeat a refusal: the servers' answer to a config that differs does not change.
func (c *client) verify(ctx context.Context) {
	var refusal error
	c.Declare = "create"
	err := retry(ctx, func(ctx context.Context) (err error) {
		var answer *jetstream.APIError
		handle, err := c.js.Stream(ctx, c.Name) // or the create would hide that the stream is missing
		if err == nil {
			err = errors.Join(c.reportConsumers(ctx, handle), c.declare(ctx))
		}
		if errors.As(err, &answer) && answer.Code != 503 {
			refusal, err = err, nil
		}
		return err
	})
	if err = errors.Join(err, refusal); err != nil {
		record("refused", c.Name, fields{"error": err.Error()})
	}
}

// read asks the stream's leader, because a direct get may be stale, and a consumer would change a queue.
// The ballast is only listed by its subjects.
func (c *client) read(ctx context.Context, stream string) {
	var info *jetstream.StreamInfo
	js := c.js
	check(retry(ctx, func(ctx context.Context) error {
		handle, err := js.Stream(ctx, stream)
		if err == nil {
			info, err = handle.Info(ctx, jetstream.WithSubjectFilter(c.prefix()+"ballast.*"))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", stream, err)
		}
		return nil
	}))
	for subject, count := range info.State.Subjects {
		for range count {
			record("stored", c.Name, fields{"id": strings.TrimPrefix(subject, c.prefix())})
		}
	}
	last := info.State.LastSeq
	for seq := uint64(1); seq <= last; seq++ {
		ctx, cancel := forOneMessage(ctx)
		check(retry(ctx, func(ctx context.Context) error {
			var reply struct {
				Error   *jetstream.APIError
				Message struct {
					Subject    string
					Seq        uint64
					Hdrs, Data []byte
				}
			}
			message, err := js.Conn().RequestWithContext(ctx, "$JS.API.STREAM.MSG.GET."+stream,
				fmt.Appendf(nil, `{"seq":%d,"next_by_subj":%q}`, seq, cmp.Or(c.filter(), ">")))
			if err != nil {
				return fmt.Errorf("%s: %w", stream, err)
			}
			check(json.Unmarshal(message.Data, &reply))
			if reply.Error == nil {
				seq = reply.Message.Seq
				c.recordStored(reply.Message.Subject, reply.Message.Hdrs, reply.Message.Data, seq)
			} else if reply.Error.ErrorCode == jetstream.JSErrCodeMessageNotFound {
				seq = last
			} else {
				return fmt.Errorf("%s: %w", stream, reply.Error)
			}
			return nil
		}))
		cancel()
	}
}

func (c *client) fill(ctx context.Context, count, padding int) {
	if c.Objects != nil {
		check(retry(ctx, c.attach))
	}
	for n := range count {
		ctx, cancel := forOneMessage(ctx)
		if c.Objects != nil {
			check(c.set(ctx, latestPrefix+*name, n, padding, false))
		} else {
			check(c.write(ctx, fmt.Sprint(*name, "-", n), padding))
		}
		cancel()
	}
}

func number(text string) int {
	value, err := strconv.Atoi(text)
	check(err)
	return value
}

func main() {
	flag.Parse()
	log.SetFlags(log.Ltime | log.Lmicroseconds)
	dice = rand.New(rand.NewPCG(*seed, 0))
	ctx, cancel := context.WithTimeout(context.Background(), exitTimeout)
	defer cancel()
	switch mode := flag.Arg(0); mode {
	case "service":
		runService(connect(mode), (*client).declare)
	case "tenant":
		runTenant(flag.Arg(1))
	case "delete":
		forEach(connect(mode), func(c *client) { check(retry(ctx, c.remove)) })
	case "probe":
		forEach(connect(mode), func(c *client) { _ = once(ctx, c.probe) }) // a failure is the expected outcome
	case "pod":
		runPod()
	case "deploy":
		forEach(connect(mode), func(c *client) {
			c.Declare = "update"
			check(retry(ctx, c.declare))
		})
	case "verify":
		forEach(connect(mode), func(c *client) { c.verify(ctx) })
	case "read":
		forEach(connect(mode), func(c *client) { c.read(ctx, c.Name+flag.Arg(1)) })
	case "get":
		forEach(connect(mode), func(c *client) { c.getKeys(ctx) })
	case "fill":
		forEach(connect(mode), func(c *client) {
			if c.Name == flag.Arg(1) {
				c.fill(ctx, number(flag.Arg(2)), number(flag.Arg(3)))
			}
		})
	default:
		log.Fatalf("unknown mode %q", mode)
	}
}
