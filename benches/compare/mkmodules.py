#!/usr/bin/env python3
"""Makes a repository of modules and a root module that calls them: `mkmodules.py REPOSITORY ROOT [URL]`.

12 modules in 120 files over 40 commits, tagged; 60 calls with the same ref, five for each module.
With the URL of a server for the directory REPOSITORY: five such repositories over 1,000 commits, and 12 calls.
"""
import pathlib
import random
import subprocess
import sys

MODULES = 12
FILES = ("main.tf", "variables.tf", "outputs.tf", "versions.tf", "locals.tf", "data.tf", "iam.tf", "README.md",
         "CHANGELOG.md", "policy.json.tftpl")
WORDS = "subnet route gateway policy bucket cluster zone role table key node group listener target rule".split()


def main():
    repository, root = map(pathlib.Path, sys.argv[1:3])
    if len(sys.argv) > 3:
        for number in range(5):
            create(repository / f"r{number}", random.Random(number), commits=1000)
        urls = [f"{sys.argv[3]}/r{number % 5}" for number in range(12)]
    else:
        create(repository, random.Random(1), commits=40)
        urls = [f"file://{repository.resolve()}"] * 60

    sources = (f"git::{url}//modules/m{number % MODULES:02}?ref=v1.0.0" for number, url in enumerate(urls))
    calls = (f'module "call{number:02}" {{\n  source = "{source}"\n}}\n' for number, source in enumerate(sources))
    root.mkdir(parents=True)
    (root / "main.tf").write_text("".join(calls), encoding="utf-8")


def create(repository, choose, commits):
    subprocess.run(["git", "init", "--quiet", "--bare", "--initial-branch=main", repository], check=True)
    command = ["git", "-C", repository, "fast-import", "--quiet"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as importer:
        for piece in history(choose, commits):
            importer.stdin.write(piece.encode())
        importer.stdin.close()
    if importer.returncode:
        sys.exit("git fast-import failed")


def history(choose, commits):
    paths = [f"modules/m{number:02}/{name}" for number in range(MODULES) for name in FILES]
    for commit in range(commits):
        # Everything begins in the first commit, then three or four files change at a time.
        changed = paths if commit == 0 else choose.sample(paths, 4)
        yield f"commit refs/heads/main\nmark :{commit + 1}\n"
        yield f"committer bench <bench@example.test> {1700000000 + commit * 3600} +0000\n"
        yield data(f"change {commit}")
        if commit:
            yield f"from :{commit}\n"
        for path in changed:
            yield f"M 644 inline {path}\n{data(content(path, choose))}"
    yield f"tag v1.0.0\nfrom :{commits}\ntagger bench <bench@example.test> 1700900000 +0000\n{data('v1.0.0')}"


def content(path, choose):
    if path.endswith(".tf"):
        blocks = choose.randrange(4, 40) if "main" in path or "variables" in path else choose.randrange(1, 12)
        return "".join(block(choose) for _ in range(blocks))
    return "".join(" ".join(choose.choices(WORDS, k=12)) + "\n" for _ in range(choose.randrange(20, 160)))


def block(choose):
    name = "_".join(choose.choices(WORDS, k=3)) + str(choose.randrange(10**6))
    return f'variable "{name}" {{\n  description = "{" ".join(choose.choices(WORDS, k=9))}"\n  default     = null\n}}\n\n'


def data(text):
    return f"data {len(text.encode())}\n{text}\n"


main()
