// A Watermill subscriber without a durable name. frameworks.py describes the argument, the input and the output.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"strings"
	"time"

	adapter "github.com/ThreeDotsLabs/watermill-nats/v2/pkg/nats"
	"github.com/nats-io/nats.go"
)

type settings struct {
	Name    string
	Servers []string
	Creds   string
	CA      string
}

func report(event string, value any) {
	line := map[string]any{"event": event, "value": value, "at": float64(time.Now().UnixMicro()) / 1e6}
	if err := json.NewEncoder(os.Stdout).Encode(line); err != nil {
		log.Fatal(err)
	}
}

// runOnce starts the subscriber, and stops it when the test requests a restart.
func runOnce(pod settings) error {
	conn, err := nats.Connect(strings.Join(pod.Servers, ","), nats.DontRandomize(), nats.Name(pod.Name),
		nats.UserCredentials(pod.Creds), nats.RootCAs(pod.CA))
	if err != nil {
		return err
	}
	defer conn.Close()
	config := adapter.SubscriberConfig{JetStream: adapter.JetStreamConfig{
		AutoProvision:    true,
		SubscribeOptions: []nats.SubOpt{nats.DeliverAll(), nats.AckExplicit()},
	}}
	subscriber, err := adapter.NewSubscriberWithNatsConn(conn, config.GetSubscriberSubscriptionConfig(), nil)
	if err != nil {
		return err
	}
	messages, err := subscriber.Subscribe(context.Background(), pod.Name)
	if err != nil {
		return err
	}
	report("ready", nil)
	go func() {
		if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
			os.Exit(0)
		}
		if err := subscriber.Close(); err != nil {
			log.Print(err)
		}
	}()
	for message := range messages {
		report("handled", json.RawMessage(message.Payload))
		message.Ack()
	}
	return nil
}

func main() {
	var pod settings
	if err := json.Unmarshal([]byte(os.Args[1]), &pod); err != nil {
		log.Fatal(err)
	}
	for {
		report("starting", nil)
		if err := runOnce(pod); err != nil {
			report("failed", err.Error())
		}
		time.Sleep(time.Second)
	}
}
