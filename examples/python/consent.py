"""Enrols a patient, grants and revokes a consent, follows the blocks, and verifies the receipt."""

import argparse
import json
import sys
from pathlib import Path
from urllib.error import URLError

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey

from key_file import read_operator_key
from ledger import Account, Ledger, LedgerError, key_id, now_ms
from verify import describe, verify_receipt

DAY_MS = 86_400_000


def enrol(ledger: Ledger, hospital: Account, kind: str) -> Account:
    # A real application makes both keys on the person's device, and keeps them.
    sign_key = Ed25519PrivateKey.generate()
    seal_key = X25519PrivateKey.generate()
    receipt = ledger.send(hospital, "identity.enroll", {
        "kind": kind,
        "signKey": key_id(sign_key),
        "sealKey": seal_key.public_key().public_bytes_raw(),
    })
    return Account(bytes.fromhex(receipt["id"]), sign_key)


def run(url: str, folder: Path, member: int, out: Path) -> None:
    operator_key = read_operator_key(folder / "operator.json", (folder / "passphrase").read_text().strip())
    ledger = Ledger(url)
    print("chain", ledger.chain.hex())
    first_height = ledger.rpc("chain_head")["committed"]["height"] + 1

    patient = enrol(ledger, ledger.institution(member, operator_key), "patient")
    print("enrolled", patient.id.hex())

    grant = ledger.send(patient, "consent.grant", {
        "seq": 1,
        "grantee": {"kind": "member", "value": member},
        "from": now_ms(),
        "until": now_ms() + 30 * DAY_MS,
        "purposes": ["TREAT"],
        "actions": ["query", "read"],
        "confidentialityMax": "N",
        "classes": [],
        "requires": [],
    })
    print("granted", grant["id"])

    # A program that has not counted can ask for the last sequence number.
    seq = int(ledger.signed_rpc(patient, "consent_list", patient=patient.id.hex())["seq"])
    revocation = ledger.send(patient, "consent.revoke", {"seq": seq + 1, "consent": grant["id"]})
    print("revoked in", revocation["id"])

    for header in ledger.follow(first_height):
        print(f"block {header['height']}, transactions: {header['count']}")
        if header["height"] == revocation["height"]:
            break

    print(describe(verify_receipt(ledger.chain, ledger.genesis, bytes.fromhex(revocation["bundle"]))))
    out.write_text(json.dumps({"genesis": ledger.genesis.hex(), "bundle": revocation["bundle"]}))
    print("saved", out)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", help="a node's RPC address")
    parser.add_argument("folder", type=Path, help="a member's folder, with operator.json and passphrase")
    parser.add_argument("--member", type=int, default=1, help="that member's number (default: 1)")
    parser.add_argument("--out", type=Path, default="receipt.json", help="where to save the receipt")
    options = parser.parse_args()
    try:
        run(options.url, options.folder, options.member, options.out)
    except URLError as error:
        sys.exit(f"error: no answer from a node at {options.url}: {error.reason}")
    except (LedgerError, OSError, ValueError) as error:
        sys.exit(f"error: {error}")
