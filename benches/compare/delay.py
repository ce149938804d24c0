#!/usr/bin/env python3
"""Simulates a network line: `delay.py PORT MILLISECONDS PORT_FILE [MBIT_PER_SECOND]`.

Listens on a free loopback port, which it writes to PORT_FILE, and relays each connection to PORT. Responses arrive
MILLISECONDS later, and those of all connections share one rate, which is unlimited by default. Requests pass at once.
TCP's handshake, slow start and packet loss are not simulated.

On SIGTERM, prints the bytes of all responses and its processor time, which the measured programs could not use.
"""
import contextlib
import math
import os
import queue
import signal
import socket
import sys
import threading
import time

# Large chunks keep the relay cheap. One takes 2 ms at 1 Gbit/s.
CHUNK = 256 << 10
MAX_QUEUED_CHUNKS = 128
# Seconds by which reading is ahead of the line, so that a thread that wakes up late does not leave it idle.
READ_AHEAD = 0.008
# During a download, wait this many seconds for more data instead of relaying each TLS record on its own.
BATCH_TIME, TLS_RECORD = 0.001, 16 << 10


class Line:
    def __init__(self, latency, bytes_per_second):
        self.latency = latency
        self.rate = bytes_per_second
        self.lock = threading.Lock()
        self.free_at = 0
        self.total_bytes = 0

    def reserve(self, size):
        """Returns the time at which `size` more bytes have been sent."""
        with self.lock:
            self.total_bytes += size
            self.free_at = max(self.free_at, time.monotonic()) + size / self.rate
            return self.free_at


def main():
    port, milliseconds, port_file, *mbit = sys.argv[1:]
    line = Line(float(milliseconds) / 1000, float(mbit[0]) * 1e6 / 8 if mbit else math.inf)
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])

    listener = socket.create_server(("127.0.0.1", 0), backlog=1024)
    with open(port_file + ".new", "w", encoding="ascii") as file:
        file.write(str(listener.getsockname()[1]))
    os.rename(port_file + ".new", port_file)

    spawn(accept, listener, int(port), line)
    signal.sigwait([signal.SIGTERM])
    print(f"relay: {line.total_bytes >> 20} MiB in {time.process_time():.1f} processor seconds", file=sys.stderr)


def accept(listener, port, line):
    while True:
        client, _ = listener.accept()
        spawn(relay, client, port, line)


def relay(client, port, line):
    with client, socket.create_connection(("127.0.0.1", port)) as server:
        for side in (client, server):
            side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # In a large buffer, a short HTTP/2 response would wait behind the downloads of its connection.
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2 * CHUNK)

        in_flight = queue.Queue(MAX_QUEUED_CHUNKS)
        threads = [spawn(send, receive(client), server), spawn(schedule, receive(server), line, in_flight)]
        responses = arrivals(in_flight)
        send(responses, client)

        # If the client has hung up, the rest of its download must not occupy the line.
        with contextlib.suppress(OSError):
            server.shutdown(socket.SHUT_RDWR)
        for _ in responses:
            pass
        for thread in threads:
            thread.join()


def receive(source):
    with contextlib.suppress(OSError):
        while chunk := source.recv(CHUNK):
            yield chunk


def send(chunks, destination):
    with contextlib.suppress(OSError):
        for chunk in chunks:
            destination.sendall(chunk)
        destination.shutdown(socket.SHUT_WR)


def schedule(chunks, line, in_flight):
    for chunk in chunks:
        sent_at = line.reserve(len(chunk))
        in_flight.put((sent_at + line.latency, chunk))
        sleep_until(sent_at - READ_AHEAD)
        if TLS_RECORD <= len(chunk) < CHUNK // 2:
            time.sleep(BATCH_TIME)
    in_flight.put((time.monotonic() + line.latency, b""))
    in_flight.put(None)


def arrivals(in_flight):
    for due, chunk in iter(in_flight.get, None):
        sleep_until(due)
        yield chunk


def sleep_until(due):
    if (seconds := due - time.monotonic()) > 0:
        time.sleep(seconds)


def spawn(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


main()
