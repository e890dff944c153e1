// A NestJS microservice or a Moleculer service. frameworks.py describes the argument, the input and the output.
// Each start creates a new application and connection in the same process, which saves the CPU time of loading the modules.
const { once } = require("node:events");
const fs = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { credsAuthenticator } = require("nats");

const pod = JSON.parse(process.argv[2]);
const GRACE_MS = 2000; // for a shutdown

function report(event, value = null) {
  console.log(JSON.stringify({ event, value, at: Date.now() / 1000 }));
}

function connectionOptions() {
  return {
    servers: pod.servers,
    noRandomize: true,
    name: pod.name,
    authenticator: credsAuthenticator(fs.readFileSync(pod.creds)),
    tls: { caFile: pod.ca },
  };
}

// The decorators are called as functions, so that no TypeScript compiler is needed.
async function createNest() {
  const { Controller, Module } = require("@nestjs/common");
  const { NestFactory } = require("@nestjs/core");
  const { Ctx, EventPattern, Payload } = require("@nestjs/microservices");
  const { NatsJetStreamServer } = require("@nestjs-plugins/nestjs-nats-jetstream-transport");

  class Events {
    handle(number, context) {
      report("handled", number);
      context.message.ack();
    }
  }
  Payload()(Events.prototype, "handle", 0);
  Ctx()(Events.prototype, "handle", 1);
  EventPattern(`${pod.name}.created`)(Events.prototype, "handle", Object.getOwnPropertyDescriptor(Events.prototype, "handle"));
  Controller()(Events);
  class Application {}
  Module({ controllers: [Events] })(Application);

  const strategy = new NatsJetStreamServer({
    connectionOptions: connectionOptions(),
    consumerOptions: { deliverGroup: "workers", durable: "workers", deliverTo: `${pod.name}-messages`, manualAck: true },
    streamConfig: { name: pod.name, subjects: [`${pod.name}.*`] },
  });
  // The transport does not pass a failed start to NestJS, so the unhandled rejection would end this process.
  const listen = strategy.listen.bind(strategy);
  strategy.listen = (callback) => listen(callback).catch(callback);
  const app = await NestFactory.createMicroservice(Application, { strategy, logger: false });
  return { start: () => app.listen(), stop: () => app.close(), connection: () => strategy.nc };
}

async function createMoleculer() {
  const { ServiceBroker } = require("moleculer");
  const { Middleware } = require("@moleculer/channels");

  const adapter = { type: "NATS", options: { nats: { connectionOptions: connectionOptions() } } };
  const broker = new ServiceBroker({ logger: false, skipProcessEventRegistration: true, middlewares: [Middleware({ adapter })] });
  broker.createService({ name: "workers", channels: { [pod.name]: async (number) => report("handled", number) } });
  return { start: () => broker.start(), stop: () => broker.stop(), connection: () => broker.channelAdapter.connection };
}

async function main() {
  for (;;) {
    report("starting");
    const app = await (pod.framework === "nestjs" ? createNest() : createMoleculer());
    try {
      await app.start();
      report("ready");
      await once(process.stdin, "data");
      await Promise.race([app.stop(), sleep(GRACE_MS)]);
    } catch (error) {
      report("failed", String(error));
    }
    await app.connection()?.close();
    await sleep(1000);
  }
}

main();
