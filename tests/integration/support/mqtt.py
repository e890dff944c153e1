"""A small MQTT 3.1.1 client that subscribes with QoS 1, and publishes with QoS 1 or 2."""
import socket

CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP, SUBSCRIBE, SUBACK = range(1, 10)


def field(text):
    return len(text.encode()).to_bytes(2, "big") + text.encode()


class Mqtt:
    """Connects with a persistent session, unless is_clean. Raises OSError if the server refuses."""

    def __init__(self, port, name, password, is_clean=False):
        self.socket, self.inbox, self.number = socket.create_connection(("127.0.0.1", port), 15), [], 0
        flags = 0xc2 if is_clean else 0xc0
        self.send(CONNECT, 0, field("MQTT") + bytes([4, flags, 0, 0]) + field(name) + field("device") + field(password))
        reply = self.expect(CONNACK)
        if reply[1] != 0:
            self.close()
            raise ConnectionError(f"CONNACK has the code {reply[1]}")
        self.has_session = reply[0] == 1

    def close(self):
        self.socket.close()

    def send(self, kind, flags, body):
        head, left = bytearray([kind << 4 | flags]), len(body)
        while left > 127:
            head.append(left & 127 | 128)
            left >>= 7
        self.socket.sendall(bytes([*head, left]) + body)

    def read(self, count):
        data = b""
        while len(data) < count:
            if not (more := self.socket.recv(count - len(data))):
                raise ConnectionError("the server closed the connection")
            data += more
        return data

    def read_packet(self):
        """Returns its kind and body. A message is acknowledged, and added to the inbox."""
        first, length, shift = self.read(1)[0], 0, 0
        while (byte := self.read(1)[0]) & 128:
            length, shift = length | (byte & 127) << shift, shift + 7
        body = self.read(length | byte << shift)
        if first >> 4 == PUBLISH:
            end, qos = 2 + int.from_bytes(body[:2], "big"), first >> 1 & 3
            if qos:
                self.send(PUBACK, 0, body[end:end + 2])
            self.inbox.append({"topic": body[2:end].decode(), "text": body[end + 2 * bool(qos):].decode(), "qos": qos,
                               "retained": bool(first & 1)})
        return first >> 4, body

    def expect(self, kind):
        while (packet := self.read_packet())[0] != kind:
            pass
        return packet[1]

    def next_id(self):
        self.number += 1
        return self.number.to_bytes(2, "big")

    def subscribe(self, topic):
        self.send(SUBSCRIBE, 2, self.next_id() + field(topic) + b"\x01")
        if self.expect(SUBACK)[2] != 1:
            raise ConnectionError(f"the subscription to {topic} was refused")

    def publish(self, topic, text, qos=1, retain=False):
        packet_id = self.next_id()
        self.send(PUBLISH, qos << 1 | retain, field(topic) + packet_id + text.encode())
        self.expect(PUBACK if qos == 1 else PUBREC)
        if qos == 2:
            self.send(PUBREL, 2, packet_id)
            self.expect(PUBCOMP)

    def receive(self, text):
        """Waits for the message with this text."""
        while not (found := [message for message in self.inbox if message["text"] == text]):
            self.read_packet()
        return found[0]
