"""Calls sign_jwt.py for sign_jwt_test.go, which describes the commands and the output."""

import json
import os
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor

from sign_jwt import sign_jwt


def sign(subject: str) -> None:
    try:
        result = {"subject": subject, "token": sign_jwt({"sub": subject})}
    except Exception:
        result = {"subject": subject, "error": traceback.format_exc()}
    os.write(1, json.dumps(result).encode() + b"\n")


def sign_in_processes(groups: list[list[str]]) -> None:
    for subjects in groups:
        if os.fork() == 0:
            for subject in subjects:
                sign(subject)
            os._exit(0)
    for _ in groups:
        os.wait()


for line in sys.stdin:
    command = json.loads(line)
    with ThreadPoolExecutor(8) as pool:
        pool.map(sign, command.get("threads", []))
    sign_in_processes(command.get("processes", []))
