"""A JSON-RPC client that can send any contract call, by the schemas in rpc.discover."""

import json
import os
import time
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from canonical import Int64, decode, domain_hash, encode, from_json, prefix, sha256


class LedgerError(Exception):
    """The node refused a request, or a transaction had no effect."""


@dataclass(frozen=True)
class Account:
    id: bytes
    key: Ed25519PrivateKey


def key_id(key: Ed25519PrivateKey) -> bytes:
    return b"\x01" + key.public_key().public_bytes_raw()


def now_ms() -> int:
    return time.time_ns() // 1_000_000


class Ledger:
    def __init__(self, url: str):
        self.url = url.rstrip("/").removesuffix("/rpc") + "/rpc"
        self.genesis = bytes.fromhex(self.rpc("chain_info")["genesis"])
        self.chain = domain_hash("genesis", self.genesis)
        self.catalogue = self.rpc("rpc.discover")["x-contracts"]

    def rpc(self, method: str, **params):
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        request = urllib.request.Request(self.url, body.encode(), {"content-type": "application/json"})
        with urllib.request.urlopen(request, timeout=90) as response:
            answer = json.load(response)
        if "error" in answer:
            error = answer["error"]
            raise LedgerError(f"{method}: {error['data']['code']}: {error['message']}")
        return answer["result"]

    def signed_rpc(self, sender: Account, method: str, **params):
        """Calls a method that needs `auth` (docs/reference/spec/requests.md)."""
        text = json.dumps(params, sort_keys=True, separators=(",", ":"), ensure_ascii=False)
        auth = {
            "account": sender.id,
            "nonce": os.urandom(16),
            "signer": key_id(sender.key),
            "timeMs": Int64(now_ms()),
        }
        content = encode(auth | {"method": method, "params": sha256(text.encode())})
        signature = sender.key.sign(prefix("rpc-request") + self.chain + content)
        return self.rpc(method, **params, auth=encode(auth | {"signature": signature}).hex())

    def institution(self, member: int, operator_key: Ed25519PrivateKey) -> Account:
        return Account(domain_hash("genesis-account", self.chain + member.to_bytes(4, "big")), operator_key)

    def send(self, sender: Account, name: str, args: dict) -> dict:
        """Sends a call such as "consent.grant", and returns its receipt once it is final."""
        contract, _, call = name.partition(".")
        described = self.catalogue["contracts"].get(contract)
        if described is None or call not in described["calls"]:
            raise LedgerError(f"rpc.discover lists no call {name}")
        body = encode({
            "v": 1,
            "chain": self.chain,
            "account": sender.id,
            "signers": [key_id(sender.key)],
            "contract": contract,
            "call": call,
            "args": encode(from_json(described["calls"][call]["args"], args)),
            "validUntil": Int64(now_ms() + 120_000),
            "salt": os.urandom(16),
        })
        signature = sender.key.sign(prefix("tx-sign") + self.chain + body)
        envelope = encode({"body": body, "signatures": [signature]})
        status = self.rpc("tx_send", transaction=envelope.hex(), wait="final", timeoutMs=60_000)
        if fault := status.get("argsFault"):
            raise LedgerError(f"{name}: {fault['path']} {fault['rule']}")
        if not status["final"]:
            # A timeout is not a failure. Signing the call again could apply it twice.
            raise LedgerError(f"{name} is {status['status']}; ask tx_wait about {status['id']}")
        if status["code"] != "OK":
            meanings = self.catalogue["codes"] | described["codes"]
            raise LedgerError(f"{name}: {status['code']}: {meanings.get(status['code'])}")
        return self.rpc("tx_receipt", id=status["id"])

    def follow(self, height: int) -> Iterator[dict]:
        """Yields the header of each block from `height` on, and checks that it continues the last."""
        parent = None
        while True:
            while self.rpc("chain_head")["final"]["height"] < height:
                time.sleep(0.5)
            data = bytes.fromhex(self.rpc("chain_block", height=height)["header"])
            header = decode(data)
            if parent is not None and header["parent"] != parent:
                raise LedgerError(f"block {height} does not continue the block before it")
            yield header
            parent = domain_hash("block-header", self.chain + data)
            height += 1
