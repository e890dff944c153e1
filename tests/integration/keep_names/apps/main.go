// Command apps runs clients that use nats.go as applications do: they name their streams, consumers and buckets,
// and know nothing of a failover.
//
//	apps -servers URLS -creds FILE -ca FILE -tag TAG [-domain DOMAIN] [-name NAME] CLIENT...
//
// A CLIENT is publish:SUBJECT, consume:STREAM:DURABLE, messages:STREAM:DURABLE, push:STREAM:DURABLE, ordered:STREAM,
// kv:BUCKET, watch:BUCKET, list:BUCKET:FILE or object:BUCKET. "consume-5s" and, in nats.js, "ordered-5s" let their pull requests expire
// after 5 s, and "consume-bytes" limits them by size. Each result is one
// line of JSON; the id "ended" says that the library has given up. bulk.go has the clients for large streams.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const requestTimeout = 2 * time.Second

var output sync.Mutex

type client struct {
	js   jetstream.JetStream
	name string
	tag  string
}

// report prints one result. id names the message or value that it is about.
func (c client) report(id string, err error) {
	line := map[string]any{"at": float64(time.Now().UnixMilli()) / 1000, "client": c.name, "id": id}
	if err != nil {
		line["error"] = err.Error()
	}
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

// repeat calls attempt for ever, each time with a new id.
func (c client) repeat(pause time.Duration, attempt func(ctx context.Context, id string) error) {
	for n := 1; ; n++ {
		id := fmt.Sprintf("%s-%d", c.tag, n)
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		c.report(id, attempt(ctx, id))
		cancel()
		time.Sleep(pause)
	}
}

func (c client) publish(subject string) {
	c.repeat(100*time.Millisecond, func(ctx context.Context, id string) error {
		_, err := c.js.Publish(ctx, subject, []byte(id), jetstream.WithMsgID(id))
		return err
	})
}

// consume declares its durable at start-up, which servers refuse if the deliver policy differs.
func (c client) consume(ctx context.Context, stream, durable string, options ...jetstream.PullConsumeOpt) error {
	consumer, err := c.js.CreateOrUpdateConsumer(ctx, stream, jetstream.ConsumerConfig{Durable: durable})
	if err != nil {
		return err
	}
	onError := jetstream.ConsumeErrHandler(func(_ jetstream.ConsumeContext, err error) { c.report("consume", err) })
	_, err = consumer.Consume(func(msg jetstream.Msg) { c.report(string(msg.Data()), msg.Ack()) }, append(options, onError)...)
	return err
}

// messages reads a durable through an iterator, which reports missed heartbeats and goes on.
func (c client) messages(ctx context.Context, stream, durable string, options ...jetstream.PullMessagesOpt) error {
	consumer, err := c.js.CreateOrUpdateConsumer(ctx, stream, jetstream.ConsumerConfig{Durable: durable})
	if err != nil {
		return err
	}
	iterator, err := consumer.Messages(options...)
	if err != nil {
		return err
	}
	go func() {
		for {
			switch msg, err := iterator.Next(); {
			case err == nil:
				c.report(string(msg.Data()), msg.Ack())
			case errors.Is(err, jetstream.ErrNoHeartbeat):
				c.report("messages", err)
			default:
				c.report("ended", err)
				return
			}
		}
	}()
	return nil
}

func (c client) push(ctx context.Context, stream, durable string) error {
	config := jetstream.ConsumerConfig{Durable: durable, DeliverSubject: "deliver." + durable}
	consumer, err := c.js.CreateOrUpdatePushConsumer(ctx, stream, config)
	if err != nil {
		return err
	}
	_, err = consumer.Consume(func(msg jetstream.Msg) { c.report(string(msg.Data()), msg.Ack()) })
	return err
}

func (c client) ordered(ctx context.Context, stream string) error {
	consumer, err := c.js.OrderedConsumer(ctx, stream, jetstream.OrderedConsumerConfig{})
	if err != nil {
		return err
	}
	_, err = consumer.Consume(func(msg jetstream.Msg) { c.report(string(msg.Data()), nil) })
	return err
}

// watch follows the key that kv writes. It opens a new watcher when one ends, as docs/guide/applications.md requires.
func (c client) watch(ctx context.Context, bucket string) error {
	kv, err := c.js.KeyValue(ctx, bucket)
	if err != nil {
		return err
	}
	go func() {
		for ; ; time.Sleep(time.Second) {
			watcher, err := kv.Watch(context.Background(), c.tag)
			if err != nil {
				c.report("watch", err)
				continue
			}
			for entry := range watcher.Updates() {
				if entry != nil {
					c.report(string(entry.Value()), nil)
				}
			}
			c.report("ended", errors.New("the channel was closed"))
		}
	}()
	return nil
}

// kv writes a key and reads it back. A mirror may answer a moment late, so an old value gets a second try.
// list reports the number of keys, from the time when the file exists.
func (c client) list(ctx context.Context, bucket, file string) error {
	kv, err := c.js.KeyValue(ctx, bucket)
	if err != nil {
		return err
	}
	c.report("opened", nil)
	go func() {
		for ; ; time.Sleep(300 * time.Millisecond) {
			if _, err := os.Stat(file); err == nil {
				keys, err := kv.Keys(context.Background())
				if errors.Is(err, jetstream.ErrNoKeysFound) {
					err = nil
				}
				c.report(fmt.Sprint(len(keys)), err)
			}
		}
	}()
	return nil
}

func (c client) kv(ctx context.Context, bucket string) error {
	kv, err := c.js.KeyValue(ctx, bucket)
	if err != nil {
		return err
	}
	go c.repeat(500*time.Millisecond, func(ctx context.Context, id string) error {
		if _, err := kv.PutString(ctx, c.tag, id); err != nil {
			return err
		}
		entry, err := kv.Get(ctx, c.tag)
		if err != nil || string(entry.Value()) != id {
			time.Sleep(300 * time.Millisecond)
			entry, err = kv.Get(ctx, c.tag)
		}
		if err == nil && string(entry.Value()) != id {
			return fmt.Errorf("old value %s", entry.Value())
		}
		return err
	})
	return nil
}

// object overwrites one object, which purges its old chunks, and reads it back.
// A follower that lags can name the purged chunks, for which the read then waits in vain. So it is tried twice.
func (c client) object(ctx context.Context, bucket string) error {
	store, err := c.js.ObjectStore(ctx, bucket)
	if err != nil {
		return err
	}
	go c.repeat(time.Second, func(ctx context.Context, id string) error {
		if _, err := store.PutString(ctx, c.tag, id); err != nil {
			return err
		}
		brief, cancel := context.WithTimeout(ctx, requestTimeout/2)
		defer cancel()
		text, err := store.GetString(brief, c.tag)
		if err != nil || text != id {
			text, err = store.GetString(ctx, c.tag)
		}
		if err == nil && text != id {
			return fmt.Errorf("old value %s", text)
		}
		return err
	})
	return nil
}

func (c client) start() error {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()
	switch words := strings.Split(c.name, ":"); {
	case len(words) == 2 && words[0] == "publish":
		go c.publish(words[1])
		return nil
	case len(words) == 3 && words[0] == "consume":
		return c.consume(ctx, words[1], words[2])
	case len(words) == 3 && words[0] == "consume-5s":
		return c.consume(ctx, words[1], words[2], jetstream.PullExpiry(5*time.Second))
	case len(words) == 3 && words[0] == "consume-bytes":
		return c.consume(ctx, words[1], words[2], jetstream.PullMaxBytes(1<<20))
	case len(words) == 3 && words[0] == "messages":
		return c.messages(ctx, words[1], words[2])
	case len(words) == 3 && words[0] == "push":
		return c.push(ctx, words[1], words[2])
	case len(words) == 2 && words[0] == "ordered":
		return c.ordered(ctx, words[1])
	case len(words) == 2 && words[0] == "watch":
		return c.watch(ctx, words[1])
	case len(words) == 3 && words[0] == "list":
		return c.list(ctx, words[1], words[2])
	case len(words) == 2 && words[0] == "kv":
		return c.kv(ctx, words[1])
	case len(words) == 2 && words[0] == "object":
		return c.object(ctx, words[1])
	}
	return c.startBulk(ctx)
}

func main() {
	servers := flag.String("servers", "", "URLs, separated by commas")
	creds := flag.String("creds", "", "the creds file")
	ca := flag.String("ca", "", "the CA certificate")
	tag := flag.String("tag", "app", "the start of this process's message ids, and its key")
	inOrder := flag.Bool("in-order", false, "try the servers in the given order")
	domain := flag.String("domain", "", "the JetStream domain that the clients name")
	connection := flag.String("name", "", "the connection's name")
	flag.Parse()
	options := []nats.Option{nats.UserCredentials(*creds), nats.RootCAs(*ca), nats.MaxReconnects(-1), nats.Name(*connection)}
	if *inOrder {
		options = append(options, nats.DontRandomize())
	}
	conn, err := nats.Connect(*servers, options...)
	if err != nil {
		log.Fatal(err)
	}
	js, err := jetstream.New(conn)
	if *domain != "" {
		js, err = jetstream.NewWithDomain(conn, *domain)
	}
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range flag.Args() {
		c := client{js: js, name: name, tag: *tag}
		if err := c.start(); err != nil {
			c.report("start", err)
		}
	}
	select {}
}
