#!/usr/bin/env python3
"""Makes a large repository and its module packages: `mkmonorepo.py REPOSITORY COUNT WWW HOST`.

Each of the COUNT root modules has 20 files of its own (60 KB) and a file that is the same in all. It calls two of 20
shared local modules, and seven of 150 packages. The packages are written to WWW, the document root of HOST, whose
registry has the providers `acme/cloud01` to `acme/cloud05`.
"""
import pathlib
import sys
import zipfile

FILES, RESOURCES_PER_FILE = 20, 10
SHARED, SHARED_CALLS = 20, 2
PACKAGES, PACKAGE_CALLS = 150, 7
PROVIDERS = 5


def main():
    repository, count, www, host = sys.argv[1:]
    repository = pathlib.Path(repository)
    (repository / ".git").mkdir(parents=True)

    for number in range(PACKAGES):
        with zipfile.ZipFile(pathlib.Path(www, f"package{number}.zip"), "w") as archive:
            for name, text in child_module(f"package{number}", host).items():
                archive.writestr(zipfile.ZipInfo(name), text)

    for number in range(SHARED):
        write(repository / f"terraform/modules/shared{number}", child_module(f"shared{number}", host))

    for number in range(int(count)):
        write(repository / f"terraform/environments/root{number}", root_module(number, host))


def write(directory, files):
    directory.mkdir(parents=True)
    for name, text in files.items():
        (directory / name).write_text(text, encoding="utf-8")


def root_module(number, host):
    files = {f"part{part}.tf": resources(f"root{number}_part{part}", RESOURCES_PER_FILE) for part in range(FILES)}
    files["platform.tf"] = requirements(host, PROVIDERS) + variables("platform", 10) + 'terraform {\n  backend "s3" {}\n}\n'

    sources = [f"../../modules/shared{(number + call) % SHARED}" for call in range(SHARED_CALLS)]
    sources += [f"https://{host}/package{(number + call) % PACKAGES}.zip" for call in range(PACKAGE_CALLS)]
    for call, source in enumerate(sources):
        files[f"part{call}.tf"] += f'module "call{call}" {{\n  source = "{source}"\n  input0 = upper(var.input0)\n}}\n'
    return files


def child_module(name, host):
    return {"main.tf": resources(name, 20), "variables.tf": variables(name, 30), "versions.tf": requirements(host, 1)}


def requirements(host, count):
    names = [f"cloud{number + 1:02}" for number in range(count)]
    entries = "".join(f'    {name} = {{ source = "{host}/acme/{name}", version = "~> 1.0" }}\n' for name in names)
    return f"terraform {{\n  required_providers {{\n{entries}  }}\n}}\n"


def variables(name, count):
    return "".join(f"""variable "input{number}" {{
  description = "Input {number} of {name}"
  type        = string
  default     = ""
}}
""" for number in range(count))


def resources(name, count):
    return "".join(f"""resource "cloud01_bucket" "{name}_{number}" {{
  count = var.input0 == "production" ? 1 : 0
  name  = "${{var.input1}}-{name}-{number}"
  tags  = merge({{ Name = "{name}" }}, {{ Owner = var.input2 }})

  rule {{
    actions = ["read", "write", "list"]
    days    = {number}
  }}
}}
""" for number in range(count))


main()
