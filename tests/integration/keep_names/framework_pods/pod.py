"""A FastStream subscriber or a taskiq worker. frameworks.py describes the argument, the input and the output.

Each start is a fork, which saves the second of CPU time that the imports take.
"""
import asyncio
import ctypes
import json
import os
import signal
import ssl
import sys
import time

POD = json.loads(sys.argv[1])
NAME, IS_PULL, IS_TASKIQ = POD["name"], POD["framework"].endswith("pull"), POD["framework"].startswith("taskiq")
TLS = ssl.create_default_context(cafile=POD["ca"])
CONNECTION = {"servers": POD["servers"], "dont_randomize": True, "name": NAME}
GRACE_S = 2  # for a shutdown
PR_SET_PDEATHSIG = 1

if IS_TASKIQ:
    from taskiq.receiver import Receiver
    from taskiq_nats import PullBasedJetStreamBroker, PushBasedJetStreamBroker
else:
    from faststream.nats import NatsBroker, PullSub
    from faststream.nats.security import NatsCredentials


def report(event, value=None):
    print(json.dumps({"event": event, "value": value, "at": time.time()}), flush=True)


async def handle(number: int):
    report("handled", number)


def report_ready():
    """Returns an event that is set when the test requests a restart."""
    stopping = asyncio.Event()

    def stop():
        os.read(0, 1)
        signal.alarm(GRACE_S)
        stopping.set()

    asyncio.get_running_loop().add_reader(0, stop)
    report("ready")
    return stopping


async def run_faststream():
    broker = NatsBroker(**CONNECTION, security=NatsCredentials(POD["creds"], ssl_context=TLS), logger=None)
    options = {"pull_sub": PullSub(batch_size=10)} if IS_PULL else {"deliver_policy": "new"}
    broker.subscriber(NAME, stream=NAME, **options)(handle)
    await broker.start()
    await report_ready().wait()
    await broker.stop()


async def run_taskiq():
    """An error of the receiver ends the process, as it ends a child of `taskiq worker`, which then starts another."""
    options = {**CONNECTION, "user_credentials": POD["creds"], "tls": TLS, "subject": NAME, "stream_name": NAME}
    broker = PullBasedJetStreamBroker(**options, durable="workers") if IS_PULL else PushBasedJetStreamBroker(**options, queue="workers")
    broker.is_worker_process = True
    broker.register_task(handle, task_name="handle")
    await broker.startup()
    await Receiver(broker, run_startup=False, max_async_tasks=100).listen(report_ready())
    await broker.shutdown()


def run_child():
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
    try:
        asyncio.new_event_loop().run_until_complete(run_taskiq() if IS_TASKIQ else run_faststream())
    except Exception as error:
        report("failed", repr(error))
    finally:
        os._exit(0)


while True:
    report("starting")
    if os.fork() == 0:
        run_child()
    os.wait()
    time.sleep(1)
