#!/usr/bin/env python3
"""Measures a command: `measure.py RESULTS JOB TOOL COMMAND...`.

Appends JOB, TOOL, seconds, CPU seconds and peak memory in KiB to RESULTS, between tabs. If that took less than 0.1 s, 19
more runs follow, each a line. Before each, what is installed in root modules is put aside, unless KEEP_INSTALLED is set.
"""
import os
import pathlib
import subprocess
import sys
import time

RUNS, SHORT = 20, 0.1


def main():
    results, job, tool, *command = sys.argv[1:]
    for number in range(RUNS):
        if not os.environ.get("KEEP_INSTALLED"):
            put_aside(number)
        seconds, used = measure(command)
        figures = f"{seconds:.4f}\t{used.ru_utime + used.ru_stime:.4f}\t{used.ru_maxrss}"
        print(f"{job:60} {tool:16} {figures}", file=sys.stderr)
        with open(results, "a", encoding="utf-8") as file:
            file.write(f"{job}\t{tool}\t{figures}\n")
        if number == 0 and seconds >= SHORT:
            break


def put_aside(number):
    for directory, names, _ in os.walk("."):
        if ".terraform" in names:
            installed = pathlib.Path(directory, ".terraform")
            installed.rename(installed.with_name(f".old{number}"))
        names[:] = [name for name in names if not name.startswith(".")]


def measure(command):
    with open("command.out", "w+b") as output:
        began = time.perf_counter()
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        _, status, used = os.wait4(process.pid, 0)
        seconds = time.perf_counter() - began
        if status != 0:
            output.seek(0)
            sys.exit(f"failed: {command}\n{output.read().decode()[-2000:]}")
    return seconds, used


main()
