"""Generates synod_client.generated from the OpenAPI document when the package is built.

An sdist contains the result, so building from one needs neither the document nor the generator.
"""

import json
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

HERE = Path(__file__).resolve().parent
TARGET = HERE / "src/synod_client/generated"
IS_SDIST = (HERE / "PKG-INFO").exists()


class GenerateApi(BuildHookInterface):
    def dependencies(self):
        lines = [] if IS_SDIST else (HERE / "tools/generator.txt").read_text().splitlines()
        return [line for line in lines if not line.startswith("#")]

    def initialize(self, version, build_data):
        if IS_SDIST:
            return
        with TemporaryDirectory() as folder:
            document, output = Path(folder, "openapi.json"), Path(folder, "generated")
            write_adapted_document(document)
            command = [sys.executable, "-m", "openapi_python_client", "generate", "--meta", "none"]
            paths = ["--path", document, "--config", HERE / "tools/generator.yaml", "--output-path", output]
            # The generator only warns when it skips an operation.
            subprocess.run([*command, *paths, "--fail-on-warning"], check=True)
            shutil.rmtree(TARGET, ignore_errors=True)
            shutil.copytree(output, TARGET, ignore=shutil.ignore_patterns(".ruff_cache"))


def write_adapted_document(file):
    # Hatch loads this file before it has installed the dependencies.
    from ruamel.yaml import YAML

    document = YAML(typ="safe").load(HERE / "../../openapi/openapi.yaml")
    # The generated functions would demand credentials even where they are optional.
    del document["security"]
    for operations in document["paths"].values():
        for operation in operations.values():
            operation.pop("security", None)
    # Writing YAML and parsing it again would take many seconds.
    file.write_text(json.dumps(document, sort_keys=True, default=str))
