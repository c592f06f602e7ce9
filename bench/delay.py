"""Delays every packet in a netfilter queue: delay.py QUEUE MILLISECONDS.

This replaces netem, which is not available in every kernel.
Source: Linux, include/uapi/linux/netfilter/nfnetlink_queue.h.
"""
import collections, select, socket, struct, sys, time

queue, delay = int(sys.argv[1]), int(sys.argv[2]) / 1000
NETLINK_NETFILTER, SO_RCVBUFFORCE = 12, 33
PACKET, CONFIG, VERDICT_BATCH = (3 << 8 | kind for kind in (0, 2, 3))
BIND, COPY_META, GSO, ACCEPT = 1, 1, 4, 1

link = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
link.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)


def send(kind, attributes):
    body = struct.pack('>BBH', 0, 0, queue)
    for number, value in attributes.items():
        body += struct.pack('=HH', 4 + len(value), number) + value + bytes(-len(value) % 4)
    link.send(struct.pack('=IHHII', 16 + len(body), kind, 1, 0, 0) + body)


send(CONFIG, {1: struct.pack('>BxH', BIND, 0)})
flag = struct.pack('>I', GSO)
send(CONFIG, {2: struct.pack('>IB', 0, COPY_META), 3: struct.pack('>I', 100000), 4: flag, 5: flag})

held = collections.deque()
while True:
    ready, _, _ = select.select([link], [], [], max(0, held[0][0] - time.monotonic()) if held else None)
    if ready:
        message = link.recv(65536)
        # A packet's first attribute starts with the packet ID.
        if struct.unpack_from('=H', message, 4)[0] == PACKET:
            held.append((time.monotonic() + delay, message[24:28]))
    due = None
    while held and held[0][0] <= time.monotonic():
        due = held.popleft()[1]
    if due:
        send(VERDICT_BATCH, {2: struct.pack('>I', ACCEPT) + due})
