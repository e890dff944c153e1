// The applications that read what they have written or removed. Their origins have one replica, because a follower may answer a get
// with an old value, with or without farshore.
package main

import (
	"bytes"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

const keys = 8

func readKey(region jetstream.JetStream, bucket string, key int) string {
	entry, err := must(region.KeyValue(ctx, bucket)).Get(ctx, fmt.Sprint("k", key))
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%s at revision %d", entry.Value(), entry.Revision())
}

func writeKey(p *pod, region jetstream.JetStream, bucket string, key int) {
	must(must(region.KeyValue(ctx, bucket)).PutString(ctx, fmt.Sprint("k", key), fmt.Sprint(p.random.Int())))
}

// Reads its own writes, from either region.
type carts struct{}

func (*carts) declare(p *pod) {
	must(p.primary.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: "CARTS"}))
}

func (*carts) playRound(p *pod) {
	for range 20 {
		key := p.random.Intn(keys)
		writeKey(p, p.anyRegion(), "CARTS", key)
		p.observe("k%d is %s", key, readKey(p.anyRegion(), "CARTS", key))
	}
	p.pause(4 * time.Second)
}

// Deletes its bucket now and then, and creates it again.
type flags struct{}

func (*flags) declare(p *pod) {
	must(p.primary.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: "FLAGS"}))
}

func (f *flags) playRound(p *pod) {
	for range keys / 2 {
		writeKey(p, p.primary, "FLAGS", p.random.Intn(keys))
	}
	p.pause(5 * time.Second)
	if p.random.Intn(2) == 0 {
		mustSucceed(p.primary.DeleteKeyValue(ctx, "FLAGS"))
		f.declare(p)
		time.Sleep(time.Second) // the new stream begins to answer gets a moment after its creation
	}
	for key := range keys {
		p.observe("k%d is %s", key, readKey(p.anyRegion(), "FLAGS", key))
	}
}

// Purges a customer's events or deletes the newest, and then asks for each customer's last event.
type events struct{}

func (*events) declare(p *pod) {
	must(p.primary.CreateStream(ctx, jetstream.StreamConfig{Name: "EVENTS", Subjects: []string{"events.>"}, AllowDirect: true}))
}

func (*events) playRound(p *pod) {
	anyCustomer := func() string { return fmt.Sprint("events.", p.random.Intn(keys)) }
	var newest uint64
	for range 20 {
		newest = must(p.primary.Publish(ctx, anyCustomer(), fmt.Append(nil, p.random.Int()))).Sequence
	}
	p.pause(5 * time.Second)
	stream := must(p.primary.Stream(ctx, "EVENTS"))
	mustSucceed(stream.DeleteMsg(ctx, newest))
	mustSucceed(stream.Purge(ctx, jetstream.WithPurgeSubject(anyCustomer())))
	stream = must(p.standby.Stream(ctx, "EVENTS"))
	for customer := range keys {
		if message, err := stream.GetLastMsgForSubject(ctx, fmt.Sprint("events.", customer)); err != nil {
			p.observe("customer %d: %v", customer, err)
		} else {
			p.observe("customer %d: %s at sequence %d", customer, message.Data, message.Sequence)
		}
	}
}

// Keeps replacing a few objects, in an account that cannot hold all their versions.
type reports struct{}

func (*reports) declare(p *pod) {
	must(p.primary.CreateObjectStore(ctx, jetstream.ObjectStoreConfig{Bucket: "REPORTS"}))
}

func (*reports) playRound(p *pod) {
	for range 8 {
		name, content := fmt.Sprint("report", p.random.Intn(3)), make([]byte, 400_000+p.random.Intn(400_000))
		must(p.random.Read(content))
		_, putError := must(p.primary.ObjectStore(ctx, "REPORTS")).PutBytes(ctx, name, content)
		stored, getError := must(p.anyRegion().ObjectStore(ctx, "REPORTS")).GetBytes(ctx, name)
		p.observe("%s: put %v, get %v, equal %t", name, putError, getError, bytes.Equal(stored, content))
		time.Sleep(600 * time.Millisecond)
	}
}

// Subscribes to a stream's subjects for a while, as a service does that has just started.
type subscriber struct{}

func (*subscriber) declare(p *pod) {
	must(p.primary.CreateStream(ctx, jetstream.StreamConfig{Name: "CLICKS", Subjects: []string{"clicks.>"}, Replicas: 3}))
}

func (*subscriber) playRound(p *pod) {
	region := p.anyRegion()
	subscription := must(region.Conn().SubscribeSync("clicks.>"))
	for range 4 {
		must(region.Publish(ctx, "clicks.new", fmt.Append(nil, p.random.Int())))
		time.Sleep(time.Second)
	}
	count, _, err := subscription.Pending()
	mustSucceed(err)
	for range count {
		message := must(subscription.NextMsg(patience))
		p.observe("got %q on %s", message.Data, message.Subject)
	}
	mustSucceed(subscription.Unsubscribe())
}
