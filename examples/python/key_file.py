"""Opens an institution's operator key (docs/reference/spec/key-files.md)."""

import json
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.argon2 import Argon2id


def read_operator_key(path: Path, passphrase: str) -> Ed25519PrivateKey:
    file = json.loads(path.read_text())
    kdf = file["kdf"]
    cipher = file["cipher"]
    derived = Argon2id(
        salt=bytes.fromhex(kdf["salt"]),
        length=48,
        iterations=kdf["passes"],
        lanes=kdf["parallelism"],
        memory_cost=kdf["memoryKiB"],
    ).derive(passphrase.encode())
    if derived[32:].hex() != file["check"]:
        raise ValueError(f"the passphrase does not open {path}")
    head = [file["format"], file["version"], file["kind"], sorted(file["public"].items())]
    head += [kdf[name] for name in ("name", "memoryKiB", "passes", "parallelism", "salt")]
    head += [cipher["name"], cipher["nonce"], file["check"]]
    try:
        secret = AESGCM(derived[:32]).decrypt(
            bytes.fromhex(cipher["nonce"]),
            bytes.fromhex(file["ciphertext"]),
            json.dumps(head, separators=(",", ":")).encode(),
        )
    except InvalidTag:
        raise ValueError(f"{path} is damaged") from None
    return Ed25519PrivateKey.from_private_bytes(bytes.fromhex(json.loads(secret)["sign"]))
