"""Writes and reads Parquet files with pyarrow. Each line of stdin is a JSON request, and gets one line as its reply."""
import json
import sys
import uuid
from decimal import Decimal

import pyarrow as pa
import pyarrow.parquet as pq

NAMES = {**vars(pa), "Decimal": Decimal, "UUID": uuid.UUID, "NULL": None, "nan": float("nan"), "inf": float("inf")}


def write(path, rows):
    table = {"id": pa.array([row["id"] for row in rows], pa.int32())}
    for name, declared in {row["column"]["name"]: row["column"]["type"] for row in rows}.items():
        values = [eval(row["literal"], NAMES) if row["column"]["name"] == name else None for row in rows]
        kind = eval(declared, NAMES)
        is_parsed = pa.types.is_timestamp(kind) or pa.types.is_date(kind)
        table[name] = pa.array(values, pa.string()).cast(kind) if is_parsed else pa.array(values, kind)
    pq.write_table(pa.table(table), path)


def value(scalar):
    """Returns a `Value` of value.ts, with the fields of an object as pairs and JSON as text."""
    kind, types = scalar.type, pa.types
    if not scalar.is_valid:
        return None
    if types.is_list(kind):
        return {"kind": "array", "items": [value(item) for item in scalar.values]}
    if types.is_map(kind):
        return {"kind": "object", "fields": [[pair[0].as_py(), value(pair[1])] for pair in scalar.values]}
    if types.is_struct(kind):
        return {"kind": "object", "fields": [[name, value(field)] for name, field in scalar.items()]}
    if types.is_timestamp(kind) or types.is_date(kind) or types.is_time(kind):
        utc = scalar.cast(pa.timestamp(kind.unit)) if types.is_timestamp(kind) else scalar
        return {"kind": "time" if types.is_time(kind) else "timestamp", "text": utc.cast(pa.string()).as_py()}
    plain = scalar.as_py()
    if types.is_floating(kind):
        return {"kind": f"float{kind.bit_width}", "text": repr(plain)}
    if isinstance(plain, bytes):
        return {"kind": "bytes", "text": plain.hex()}
    if isinstance(plain, bool):
        return {"kind": "boolean", "text": str(plain).lower()}
    if isinstance(plain, str):
        return {"kind": "json" if "json" in str(kind) else "text", "text": plain}
    return {"kind": "uuid" if isinstance(plain, uuid.UUID) else "number", "text": str(plain)}


def read(path):
    table = pq.read_table(path, arrow_extensions_enabled=True)
    columns = {name: [value(scalar) for scalar in table[name]] for name in table.column_names}
    return {
        "types": [[field.name, str(field.type)] for field in table.schema],
        "rows": [[[name, values[i]] for name, values in columns.items()] for i in range(len(table))],
    }


for line in sys.stdin:
    request = json.loads(line)
    try:
        reply = {"result": write(**request) if "rows" in request else read(**request)}
    except Exception as error:
        reply = {"error": repr(error)}
    print(json.dumps(reply), flush=True)
