"""Creates numbered nodes in one session, and notes each one that ZooKeeper acknowledges.

Arguments: `write` or `check`, then the servers. `check` prints the acknowledged nodes that are missing, whether the
writer still has its first session, and the time of each acknowledgement.
"""
import itertools, json, sys, time
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

log = "/run/acknowledged"
client = KazooClient(sys.argv[2], timeout=40, connection_retry={"max_tries": -1, "max_delay": 0.5})
client.start(timeout=120)
client.ensure_path("/witness")
if sys.argv[1] == "check":
    with open(log) as lines:
        writes = [line.split() for line in lines if line.endswith("\n")]
    client.sync("/witness")
    stored = set(client.get_children("/witness"))
    print(json.dumps({
        "lost": [name for name, _ in writes if name not in stored],
        "hasSession": client.exists("/session") is not None,
        "times": [float(at) for _, at in writes],
    }))
    sys.exit()
client.create("/session", ephemeral=True)
with open(log, "a", buffering=1) as lines:
    for number in itertools.count():
        try:
            client.create(f"/witness/{number}")
            print(number, time.time(), file=lines)
        except KazooException:
            pass
        time.sleep(0.1)
