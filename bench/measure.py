"""measure.py COMMAND ARG...: runs a command once and prints its resource usage, as one JSON object.

wall, user and sys in seconds, rss (the peak, of the largest single process) in bytes, the exit code, and the end of
what the command printed. The numbers come from wait4, so they are those of this one command and of what it waited for.
Python is all that it needs.
"""

import json
import os
import subprocess
import sys
import tempfile
import threading
import time

TIMEOUT_SECONDS = 300
OUTPUT_BYTES = 2000

with tempfile.TemporaryFile() as output:
    began = time.perf_counter()
    child = subprocess.Popen(sys.argv[1:], stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
    timeout = threading.Timer(TIMEOUT_SECONDS, child.kill)
    timeout.start()
    _, status, usage = os.wait4(child.pid, 0)
    wall = time.perf_counter() - began
    timeout.cancel()
    output.seek(max(0, output.seek(0, os.SEEK_END) - OUTPUT_BYTES))
    text = output.read().decode(errors="replace")

print(
    json.dumps(
        {
            "wall": wall,
            "user": usage.ru_utime,
            "sys": usage.ru_stime,
            "rss": usage.ru_maxrss * 1024,
            "code": os.waitstatus_to_exitcode(status),
            "text": text,
        }
    )
)
