// The clients for streams and buckets that were filled beforehand:
//
//	filtered:STREAM:DURABLE:SUBJECT  a Consume loop that gets only this subject
//	bound-push:STREAM:DURABLE        a push consumer that exists already
//	get:BUCKET:COUNT                 gets of the keys from 0 to COUNT-1, at random
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func (c client) filtered(ctx context.Context, stream, durable, subject string) error {
	consumer, err := c.js.CreateOrUpdateConsumer(ctx, stream, jetstream.ConsumerConfig{Durable: durable, FilterSubject: subject})
	if err != nil {
		return err
	}
	onError := jetstream.ConsumeErrHandler(func(_ jetstream.ConsumeContext, err error) { c.report("consume", err) })
	_, err = consumer.Consume(func(msg jetstream.Msg) { c.report(string(msg.Data()), msg.Ack()) }, onError)
	return err
}

func (c client) boundPush(ctx context.Context, stream, durable string) error {
	consumer, err := c.js.PushConsumer(ctx, stream, durable)
	if err != nil {
		return err
	}
	_, err = consumer.Consume(func(msg jetstream.Msg) { c.report(string(msg.Data()), msg.Ack()) })
	return err
}

// get does not wait for one response before the next request, so that a lost request is not taken for a pause.
func (c client) get(ctx context.Context, bucket, count string) error {
	keys, err := strconv.Atoi(count)
	if err != nil {
		return err
	}
	kv, err := c.js.KeyValue(ctx, bucket)
	if err != nil {
		return err
	}
	attempt := func(key string) {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		_, err := kv.Get(ctx, key)
		c.report(key, err)
	}
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			go attempt(strconv.Itoa(rand.IntN(keys)))
		}
	}()
	return nil
}

func (c client) startBulk(ctx context.Context) error {
	switch words := strings.Split(c.name, ":"); {
	case len(words) == 4 && words[0] == "filtered":
		return c.filtered(ctx, words[1], words[2], words[3])
	case len(words) == 3 && words[0] == "bound-push":
		return c.boundPush(ctx, words[1], words[2])
	case len(words) == 3 && words[0] == "get":
		return c.get(ctx, words[1], words[2])
	}
	return fmt.Errorf("unknown client %q", c.name)
}
