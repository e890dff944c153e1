"""frec.py FREC_READER FRESH - hold tests/tools/frec.py against our own reader.

record_fresh FILE records the reference deployment and prints every event that it put, as complete
lines; the reader that knows only docs/develop/stored-formats.md "Recording" must find the same.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile


def reads_released_recording(reader):
    """A recording of a failover has the run and DNS events that the reference deployment lacks."""
    path = os.path.join(os.path.dirname(reader), "..", "fixtures", "0.1.0", "failover.frec")
    lines = subprocess.run([sys.executable, "-B", reader, path], stdout=subprocess.PIPE, text=True, check=True).stdout
    missing = {"run", "step", "dns_record", "dns_answer"} - {json.loads(line)["type"] for line in lines.splitlines()}
    if missing:
        print(f"{path}: found no event of the types {sorted(missing)}")
    return not missing


def main():
    """0 when they agree; 77 where there is no zstd."""
    reader, fresh = sys.argv[1:]
    if shutil.which("zstd") is None:
        print("no zstd here")
        return 77
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "x.frec")
        put = subprocess.run([fresh, path], capture_output=True, text=True, check=True).stdout.splitlines()
        found = subprocess.run([sys.executable, "-B", reader, path], capture_output=True, text=True,
                               check=True).stdout.splitlines()
    if not reads_released_recording(reader):
        return 1
    for number, (ours, theirs) in enumerate(zip(put, found)):
        if json.loads(ours) != json.loads(theirs):
            print(f"event {number}:\n  put   {ours}\n  found {theirs}")
            return 1
    print(f"{len(put)} events put, {len(found)} found")
    return 0 if len(put) == len(found) > 0 else 1


if __name__ == "__main__":
    sys.exit(main())
