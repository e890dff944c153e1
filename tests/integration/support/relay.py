"""A TCP relay on loopback whose target can change, and whose connections can be stalled."""
import contextlib
import socket
import threading

from servers import free_ports


class Relay:
    """find_target() returns the port for each new connection. Nothing is forwarded while the event `is_flowing` is cleared."""

    def __init__(self, find_target, is_flowing=None):
        self.find_target, self.is_flowing = find_target, is_flowing
        (self.port,) = free_ports(1)
        self.listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        while True:
            try:
                near, _ = self.listener.accept()
            except OSError:
                return
            try:
                far = socket.create_connection(("127.0.0.1", self.find_target()))
            except OSError:
                near.close()
                continue
            for source, target in ((near, far), (far, near)):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self.forward, args=(source, target), daemon=True).start()

    def forward(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 16):
                self.wait()
                target.sendall(data)
        self.wait()
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
        source.close()

    def wait(self):
        if self.is_flowing:
            self.is_flowing.wait()
