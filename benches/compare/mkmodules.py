#!/usr/bin/env python3
"""Makes git repositories of modules, and root modules that call them: `mkmodules.py REPOSITORIES URL ROOTS`.

URL serves the directory REPOSITORIES. Each of the four repositories has 12 modules in 120 files, and eight tags.
ROOTS/modules has 60 calls at one tag. ROOTS/monorepo has 32 root modules with one call each, all at different tags.
"""
import pathlib
import random
import subprocess
import sys

MODULES = 12
REPOSITORIES, TAGS = 4, 8
# A clone then has 1 to 2 MiB, like that of a popular public module.
COMMITS = 400
FILES = ("main.tf", "variables.tf", "outputs.tf", "versions.tf", "locals.tf", "data.tf", "iam.tf", "README.md",
         "CHANGELOG.md", "policy.json.tftpl")
WORDS = "subnet route gateway policy bucket cluster zone role table key node group listener target rule".split()


def main():
    repositories, url, roots = sys.argv[1:]
    for number in range(REPOSITORIES):
        create(pathlib.Path(repositories, f"r{number}"), random.Random(number))

    def source(repository, module, tag):
        return f"git::{url}/r{repository}//modules/m{module % MODULES:02}?ref=v1.{tag}.0"

    write_root(pathlib.Path(roots, "modules"), [source(0, call, 0) for call in range(60)])
    for number in range(REPOSITORIES * TAGS):
        tag, repository = divmod(number, REPOSITORIES)
        write_root(pathlib.Path(roots, f"monorepo/root{number:02}"), [source(repository, number, tag)])


def write_root(root, sources):
    calls = (f'module "call{number:02}" {{\n  source = "{source}"\n}}\n' for number, source in enumerate(sources))
    root.mkdir(parents=True)
    (root / "main.tf").write_text('terraform {\n  backend "local" {}\n}\n' + "".join(calls), encoding="utf-8")


def create(repository, choose):
    subprocess.run(["git", "init", "--quiet", "--bare", "--initial-branch=main", repository], check=True)
    command = ["git", "-C", repository, "fast-import", "--quiet"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as importer:
        for piece in history(choose):
            importer.stdin.write(piece.encode())
        importer.stdin.close()
    if importer.returncode:
        sys.exit("git fast-import failed")

    # With bitmaps, as on a git host, the server spends little time on a clone.
    subprocess.run(["git", "-C", repository, "repack", "-qadb"], check=True)


def history(choose):
    paths = [f"modules/m{number:02}/{name}" for number in range(MODULES) for name in FILES]
    for commit in range(COMMITS):
        # Everything begins in the first commit, then three or four files change at a time.
        changed = paths if commit == 0 else choose.sample(paths, 4)
        yield f"commit refs/heads/main\nmark :{commit + 1}\n"
        yield f"committer bench <bench@example.test> {1700000000 + commit * 3600} +0000\n"
        yield data(f"change {commit}")
        if commit:
            yield f"from :{commit}\n"
        for path in changed:
            yield f"M 644 inline {path}\n{data(content(path, choose))}"

    for tag in range(TAGS):
        yield f"tag v1.{tag}.0\nfrom :{COMMITS - 5 * (TAGS - 1 - tag)}\n"
        yield f"tagger bench <bench@example.test> 1702000000 +0000\n{data('release')}"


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
