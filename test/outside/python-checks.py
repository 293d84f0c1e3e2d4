"""Gives the Python example's encoder and verifier the cases of python-steps.ts."""

import json
import sys

from canonical import decode, domain_hash, encode, from_json
from ledger import Ledger
from verify import verify_receipt

url, genesis_hex, *bundles = sys.argv[1:]
genesis = bytes.fromhex(genesis_hex)


def accepts(bundle: bytes) -> bool:
    try:
        verify_receipt(domain_hash("genesis", genesis), genesis, bundle)
        return True
    except (KeyError, TypeError, ValueError):
        return False


def encodes(call: dict) -> bool:
    value = from_json(call["args"], call["example"]["args"])
    expected = bytes.fromhex(call["example"]["bytes"])
    return encode(value) == expected and decode(expected) == value


contracts = Ledger(url).catalogue["contracts"].values()
whole = bytes.fromhex(bundles[0])
altered = (whole[:i] + bytes([byte ^ (1 << i % 8)]) + whole[i + 1 :] for i, byte in enumerate(whole))
print(json.dumps({
    "encoded": sum(encodes(call) for contract in contracts for call in contract["calls"].values()),
    "accepted": [accepts(bytes.fromhex(bundle)) for bundle in bundles],
    "acceptedAltered": sum(map(accepts, altered)),
}))
