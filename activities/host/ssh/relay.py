# Connects stdin and stdout to a TCP port.
#
# Arguments: ADDRESS PORT
# Output: `open` and then the data, or `failed REASON`.

import os, select, socket, sys
try:
    s = socket.create_connection((sys.argv[1], int(sys.argv[2])))
except OSError as error:
    print("failed", error.strerror)
    sys.exit()
s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
os.write(1, b"open\n")
while True:
    for ready in select.select([0, s.fileno()], [], [])[0]:
        data = os.read(ready, 65536)
        if not data:
            sys.exit()
        while data:
            data = data[os.write(1 if ready else s.fileno(), data):]
