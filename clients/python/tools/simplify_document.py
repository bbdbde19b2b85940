"""Adapts the OpenAPI document for the generator, which skips operations with a date-time header.
Arguments: the input file and the output file.
"""

import sys

from ruamel.yaml import YAML


def main(source: str, target: str) -> None:
    yaml = YAML(typ="safe")
    with open(source, encoding="utf-8") as file:
        document = yaml.load(file)
    simplified_count = 0
    for operations in document["paths"].values():
        for operation in operations.values():
            for parameter in operation.get("parameters", []):
                if parameter["in"] == "header" and parameter["schema"].get("format") == "date-time":
                    parameter["schema"] = {"type": "string"}
                    simplified_count += 1
    if simplified_count == 0:
        raise SystemExit("No header has a date-time format: remove this step.")
    with open(target, "w", encoding="utf-8") as file:
        yaml.dump(document, file)


main(*sys.argv[1:])
