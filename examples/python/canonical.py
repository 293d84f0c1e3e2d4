"""Canonical MessagePack and domain hashes (docs/reference/spec/bytes.md).

A general MessagePack library will not do, because it shortens the integers that must take nine bytes.
"""

import hashlib
import io


class Int64(int):
    """A u64 or an i64. A plain int is a u32."""


def prefix(domain: str) -> bytes:
    name = f"stele/{domain}/v1".encode()
    return bytes([len(name)]) + name


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def domain_hash(domain: str, data: bytes) -> bytes:
    return sha256(prefix(domain) + data)


# The first bytes that hold a small value or length themselves.
SHORT_HEADS = {int: range(0x80), dict: range(0x80, 0x90), list: range(0x90, 0xA0), str: range(0xA0, 0xC0)}
# The other first bytes, each with the width of the value or length that follows.
LONG_HEADS = {
    int: {0xCC: 1, 0xCD: 2, 0xCE: 4},
    bytes: {0xC4: 1, 0xC5: 2, 0xC6: 4},
    str: {0xD9: 1, 0xDA: 2, 0xDB: 4},
    list: {0xDC: 2, 0xDD: 4},
    dict: {0xDE: 2, 0xDF: 4},
}
CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
DEPTH_MAX = 32


def _head(kind: type, number: int) -> bytes:
    if 0 <= number < len(SHORT_HEADS.get(kind, ())):
        return bytes([SHORT_HEADS[kind][number]])
    for first, width in LONG_HEADS[kind].items():
        if 0 <= number < 256**width:
            return bytes([first]) + number.to_bytes(width, "big")
    raise ValueError("an integer does not fit a u32; wrap a u64 or an i64 in Int64")


def encode(value) -> bytes:
    match value:
        case None:
            return b"\xc0"
        case bool():
            return b"\xc3" if value else b"\xc2"
        case Int64() if value >= 2**63:
            return b"\xcf" + value.to_bytes(8, "big")
        case Int64():
            return b"\xd3" + value.to_bytes(8, "big", signed=True)
        case int():
            return _head(int, value)
        case bytes():
            return _head(bytes, len(value)) + value
        case str():
            return _head(str, len(value.encode())) + value.encode()
        case list():
            return _head(list, len(value)) + b"".join(map(encode, value))
        case dict():
            fields = (encode(name) + encode(value[name]) for name in sorted(value))
            return _head(dict, len(value)) + b"".join(fields)
    raise TypeError(f"a {type(value).__name__} has no canonical form")


def _take(stream: io.BytesIO, count: int) -> bytes:
    data = stream.read(count)
    if len(data) < count:
        raise ValueError("the bytes end early")
    return data


def _read_head(stream: io.BytesIO, first: int) -> tuple[type, int]:
    for kind, heads in SHORT_HEADS.items():
        if first in heads:
            return kind, first - heads.start
    for kind, widths in LONG_HEADS.items():
        if first in widths:
            return kind, int.from_bytes(_take(stream, widths[first]), "big")
    raise ValueError("the bytes hold a type that the encoding does not have")


def _read(stream: io.BytesIO, depth: int):
    if depth > DEPTH_MAX:
        raise ValueError("the bytes are nested too deeply")
    first = _take(stream, 1)[0]
    if first in CONSTANTS:
        return CONSTANTS[first]
    if first in (0xCF, 0xD3):
        return Int64.from_bytes(_take(stream, 8), "big", signed=first == 0xD3)
    kind, number = _read_head(stream, first)
    if kind is int:
        return number
    if kind is bytes:
        return _take(stream, number)
    if kind is str:
        return _take(stream, number).decode()
    if kind is list:
        return [_read(stream, depth + 1) for _ in range(number)]
    return {_read(stream, depth + 1): _read(stream, depth + 1) for _ in range(number)}


def decode(data: bytes):
    value = _read(io.BytesIO(data), 0)
    if encode(value) != data:
        raise ValueError("the bytes are not canonical")
    return value


def from_json(schema: dict, value, path: str = "args"):
    """Prepares a value in JSON form for `encode`, by its schema from rpc.discover.

    A value of the wrong shape passes unchanged, and the node names it in `argsFault`.
    """
    if value is None:
        return None
    if "anyOf" in schema:
        return from_json(schema["anyOf"][0], value, path)
    if "oneOf" in schema and isinstance(value, dict):
        for form in schema["oneOf"]:
            if value.get("kind") in form["properties"]["kind"]["enum"]:
                return from_json(form, value, path)
    if "properties" in schema and isinstance(value, dict):
        fields = schema["properties"]
        absent = {name: None for name in fields if name not in schema["required"]}
        given = {name: from_json(fields.get(name, {}), each, f"{path}.{name}") for name, each in value.items()}
        return absent | given
    if "items" in schema and isinstance(value, list):
        return [from_json(schema["items"], each, f"{path}[{i}]") for i, each in enumerate(value)]
    if "x-codec" in schema and not isinstance(value, bytes):
        is_bytes = schema["x-codec"] == "bytes"
        try:
            return bytes.fromhex(value) if is_bytes else Int64(str(value))
        except (TypeError, ValueError):
            raise ValueError(f"{path} must be {'hex' if is_bytes else 'an integer'}") from None
    return value
