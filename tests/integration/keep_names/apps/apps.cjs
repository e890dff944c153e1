// Clients that use nats.js as its documentation shows, with its default settings. main.go describes the arguments and the output.
const { readFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { connect, credsAuthenticator } = require("@nats-io/transport-node");
const { AckPolicy, jetstream, jetstreamManager } = require("@nats-io/jetstream");
const { Kvm } = require("@nats-io/kv");
const { Objm } = require("@nats-io/obj");

class Client {
  constructor(connection, name, tag) {
    Object.assign(this, { connection, js: jetstream(connection), name, tag });
  }

  report(id, error) {
    console.log(JSON.stringify({ at: Date.now() / 1000, client: this.name, id, error: error && String(error) }));
  }

  async repeat(pauseMs, attempt) {
    for (let number = 1; ; number++) {
      const id = `${this.tag}-${number}`;
      await attempt(id).then(() => this.report(id), (error) => this.report(id, error));
      await sleep(pauseMs);
    }
  }

  async declare(stream, config) {
    await (await jetstreamManager(this.connection)).consumers.add(stream, { ack_policy: AckPolicy.Explicit, ...config });
  }

  async receive(consumer, acknowledges, options) {
    for await (const message of await consumer.consume(options)) {
      if (acknowledges) message.ack();
      this.report(message.string());
    }
  }

  publish(subject) {
    return this.repeat(200, (id) => this.js.publish(subject, id, { msgID: id }));
  }

  async push(stream, durable) {
    await this.declare(stream, { durable_name: durable, deliver_subject: `deliver.${durable}` });
    await this.receive(await this.js.consumers.getPushConsumer(stream, durable), true);
  }

  async consume(stream, durable, options) {
    await this.declare(stream, { durable_name: durable });
    await this.receive(await this.js.consumers.get(stream, durable), true, options);
  }

  "consume-5s"(stream, durable) {
    return this.consume(stream, durable, { expires: 5000 });
  }

  async ordered(stream, options) {
    await this.receive(await this.js.consumers.get(stream), false, options);
  }

  "ordered-5s"(stream) {
    return this.ordered(stream, { expires: 5000 });
  }

  async kv(bucket) {
    const store = await new Kvm(this.js).open(bucket);
    await this.repeat(500, async (id) => {
      await store.put(this.tag, id);
      if ((await store.get(this.tag))?.string() === id) return;
      await sleep(300); // a mirror may answer a moment late
      const value = (await store.get(this.tag))?.string();
      if (value !== id) throw new Error(`old value ${value}`);
    });
  }

  async watch(bucket) {
    const store = await new Kvm(this.js).open(bucket);
    for await (const entry of await store.watch({ key: this.tag })) this.report(entry.string());
  }

  async list(bucket, file) {
    const store = await new Kvm(this.js).open(bucket);
    const count = async () => {
      const keys = [];
      for await (const key of await store.keys()) keys.push(key);
      return keys.length;
    };
    for (this.report("opened"); ; await sleep(300)) {
      if (require("node:fs").existsSync(file)) await count().then((n) => this.report(`${n}`), (error) => this.report("0", error));
    }
  }

  async object(bucket) {
    const store = await new Objm(this.js).open(bucket);
    await this.repeat(1000, async (id) => {
      await store.putBlob({ name: this.tag }, Buffer.from(id));
      const value = Buffer.from((await store.getBlob(this.tag)) ?? "").toString();
      if (value !== id) throw new Error(`old value ${value}`);
    });
  }

  run() {
    const [pattern, ...words] = this.name.split(":");
    this[pattern](...words).then(() => this.report("ended", "the iterator ended"), (error) => this.report("ended", error));
  }
}

async function main(words) {
  const options = {};
  while (words[0].startsWith("-")) options[words.shift().slice(1)] = words.shift();
  const connection = await connect({
    servers: options.servers.split(","),
    noRandomize: true,
    authenticator: credsAuthenticator(readFileSync(options.creds)),
    tls: { caFile: options.ca },
  });
  for (const name of words) new Client(connection, name, options.tag).run();
}

main(process.argv.slice(2));
