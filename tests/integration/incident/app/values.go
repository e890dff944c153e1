// What messages hold, and the values that change: keys that are overwritten and deleted, and objects that are replaced.
// Each such key has one writer, which numbers its changes, so that the auditor knows the latest one.
package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	latestPrefix = "latest_" // starts such a key, and an object's name
	objectBytes  = 12_000
	getsPerKey   = 3 // any replica or mirror may respond to a direct get
)

// payloadOf returns the id, a space, and binary data that depends on the id.
func payloadOf(id string, padding int) []byte {
	data := make([]byte, 16+padding)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(id))).Read(data) // it never fails
	return append([]byte(id+" "), data...)
}

func idOf(payload []byte) string {
	id, _, _ := bytes.Cut(payload, []byte(" "))
	return string(id)
}

func headersOf(id string) nats.Header {
	return nats.Header{"App-Trace": {id}, "App-Tag": {"first", "second: " + id}}
}

func checksum(data []byte) uint32 { return crc32.ChecksumIEEE(data) }

// describe leaves out the headers that the servers, the library or a reconcile may add.
func describe(subject string, headers nats.Header, payload []byte, seq uint64) fields {
	head := fmt.Appendf(nil, "%q %q %q", subject, headers["App-Trace"], headers["App-Tag"])
	return fields{"id": idOf(payload), "seq": seq, "payload": checksum(payload), "headers": checksum(head)}
}

// describeValue takes an empty id for a key that is absent.
func describeValue(key, id string, payload []byte, isDeleted bool) fields {
	return fields{"key": key, "id": id, "payload": checksum(payload), "is_deleted": isDeleted}
}

func describeEntry(key string, headers nats.Header, payload []byte) fields {
	isDeleted := len(payload) == 0
	return describeValue(key, cmp.Or(idOf(payload), headers.Get("App-Trace")), payload, isDeleted)
}

// set changes a key or an object until that is acknowledged. A delete is the publish that nats.go sends, with its id in a header.
func (c *client) set(ctx context.Context, key string, number, padding int, isDeleted bool) error {
	id := fmt.Sprint(strings.TrimPrefix(key, latestPrefix), "#", number)
	message := &nats.Msg{Subject: c.prefix() + key, Data: payloadOf(id, padding)}
	if isDeleted {
		message.Data, message.Header = nil, nats.Header{"KV-Operation": {"DEL"}, "App-Trace": {id}}
	}
	record("setting", c.Name, describeValue(key, id, message.Data, isDeleted))
	return retry(ctx, func(ctx context.Context) (err error) {
		if c.isPaused() {
			return errPaused
		}
		sent := seconds(time.Now())
		if c.Objects != nil {
			options := &jetstream.ObjectMetaOptions{ChunkSize: uint32(len(message.Data)/3 + 1)}
			_, err = c.store.Put(ctx, jetstream.ObjectMeta{Name: key, Description: id, Opts: options}, bytes.NewReader(message.Data))
		} else {
			_, err = c.js.PublishMsg(ctx, message, jetstream.WithRetryAttempts(0))
		}
		if err == nil {
			record("set", c.Name, fields{"key": key, "id": id, "sent": sent})
		} else {
			c.noteFailure(err, id, sent)
		}
		return err
	})
}

// overwrite finishes its last change when the writes end, because a put that is cancelled purges its object's chunks.
func (c *client) overwrite(writing context.Context) {
	for n := 0; pause(writing, 500, 1200) && rest(writing, 300, 900); n++ {
		if c.Objects != nil {
			check(c.set(context.Background(), latestPrefix+*name, n, objectBytes, false))
			pause(writing, 500, 1500)
		} else {
			check(c.set(context.Background(), fmt.Sprint(latestPrefix, *name, "-", pick(0, 1)), n, 0, pick(0, 2) == 0))
		}
	}
}

func (c *client) recordStored(subject string, rawHeaders, payload []byte, seq uint64) {
	var headers nats.Header
	var object jetstream.ObjectInfo
	var err error
	if len(rawHeaders) > 0 {
		headers, err = nats.DecodeHeadersMsg(rawHeaders)
		check(err)
	}
	if key := strings.TrimPrefix(subject, c.prefix()); c.Objects != nil {
		check(json.Unmarshal(payload, &object))
		record("value", c.Name, fields{"key": object.Name, "id": object.Description})
	} else if strings.HasPrefix(key, latestPrefix) {
		record("value", c.Name, describeEntry(key, headers, payload))
	} else {
		record("stored", c.Name, describe(subject, headers, payload, seq))
	}
}

// getDirectly does what a client does that has opened the bucket earlier, so it also works if the bucket is gone.
func (c *client) getDirectly(ctx context.Context, key string) (fields, error) {
	reply, err := c.js.Conn().RequestWithContext(ctx, "$JS.API.DIRECT.GET."+c.Name+"."+c.prefix()+key, nil)
	if err != nil {
		return nil, err
	}
	if status := reply.Header.Get("Status"); status != "" && status != "404" {
		return nil, errors.New(status + " " + reply.Header.Get("Description"))
	}
	return describeEntry(key, reply.Header, reply.Data), nil
}

// download fails if a chunk is missing, or if the object's digest is wrong.
func (c *client) download(ctx context.Context, key string) (fields, error) {
	store, err := c.js.ObjectStore(ctx, c.Objects.Bucket)
	if err != nil {
		return nil, err
	}
	data, err := store.GetBytes(ctx, key)
	if errors.Is(err, jetstream.ErrObjectNotFound) {
		return describeValue(key, "", nil, true), nil
	}
	return describeValue(key, idOf(data), data, false), err
}

func (c *client) getKeys(ctx context.Context) {
	var group sync.WaitGroup
	get, count, patience := c.getDirectly, getsPerKey, 15*time.Second
	if c.Objects != nil {
		get, count = c.download, 1
	} else if c.IsGone {
		patience = time.Second
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, key := range c.Keys {
		for range count {
			group.Go(func() {
				var line fields
				if err := retry(ctx, func(ctx context.Context) (err error) { line, err = get(ctx, key); return err }); err == nil {
					record("read", c.Name, line)
				} else if !c.IsGone {
					record("unreadable", c.Name, fields{"key": key, "error": err.Error()})
				}
			})
		}
	}
	group.Wait()
}
