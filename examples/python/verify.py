"""Verifies a saved receipt without a network, by the steps of docs/reference/spec/proofs.md."""

import argparse
import json
import sys
from pathlib import Path

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from canonical import decode, domain_hash, encode, prefix, sha256


def demand(holds: bool, fault: str) -> None:
    if not holds:
        raise ValueError(fault)


def merkle_root(leaf: bytes, index: int, size: int, path: list[bytes]) -> bytes:
    """The root to which an inclusion proof leads (RFC 9162, section 2.1.3.2)."""
    demand(0 <= index < size, "a leaf is outside its tree")
    root = sha256(b"\x00" + leaf)
    last = size - 1
    for sibling in path:
        demand(last > 0 and len(sibling) == 32, "a path does not fit its tree")
        if index % 2 == 1 or index == last:
            root = sha256(b"\x01" + sibling + root)
            while index % 2 == 0 and index > 0:
                index //= 2
                last //= 2
        else:
            root = sha256(b"\x01" + root + sibling)
        index //= 2
        last //= 2
    demand(last == 0, "a path does not fit its tree")
    return root


def founding_voters(genesis: dict) -> list[dict]:
    voters = [
        {
            "node": node["node"],
            "member": member["member"],
            "attestationKey": node["attestationKey"],
            "governanceKey": member["governanceKey"],
        }
        for member in genesis["members"]
        for node in member["nodes"]
    ]
    return sorted(voters, key=lambda voter: voter["node"])


def check_certificate(chain: bytes, voters: list[dict], header_bytes: bytes, certificate: dict) -> None:
    """Checks that a quorum of the voters has signed this header."""
    header = decode(header_bytes)
    demand(header["v"] == 1 and header["chain"] == chain, "the certified block is of another chain")
    content = {name: header[name] for name in ("v", "height", "term", "epoch", "stateRoot", "memberSet")}
    content["block"] = domain_hash("block-header", chain + header_bytes)
    demand(encode(certificate["content"]) == encode(content), "the certificate is for another block")
    member_set = domain_hash("member-set", chain + encode({"epoch": 0, "voters": voters}))
    demand(header["epoch"] == 0 and header["memberSet"] == member_set, "the voters are not those of genesis")

    keys = {voter["node"]: voter["attestationKey"] for voter in voters}
    signers = [each["node"] for each in certificate["signatures"]]
    demand(signers == sorted(keys.keys() & signers), "a signer is unknown, repeated or out of order")
    faulty = (len(voters) - 1) // 3
    demand(2 * len(signers) > len(voters) + faulty, "too few nodes have signed")
    message = prefix("attestation") + chain + encode(content)
    for each in certificate["signatures"]:
        try:
            Ed25519PublicKey.from_public_bytes(keys[each["node"]]).verify(each["signature"], message)
        except InvalidSignature:
            raise ValueError(f"the signature of node {each['node']} is not valid") from None


def verify_receipt(chain: bytes, genesis: bytes, bundle_bytes: bytes) -> dict:
    """Returns the proven receipt with its height. Only `chain`, the chain id, is trusted."""
    demand(domain_hash("genesis", genesis) == chain, "the genesis is of another chain")
    bundle = decode(bundle_bytes)
    header = decode(bundle["header"])
    receipt = decode(bundle["receipt"])
    demand(bundle["v"] == header["v"] == 1, "the version is unknown")
    demand(bundle["chain"] == header["chain"] == chain, "the receipt is of another chain")
    demand(bundle["height"] == header["height"], "the header has another height")
    demand(bundle["position"] == receipt["position"], "the receipt has another position")
    root = merkle_root(bundle["receipt"], bundle["position"], header["count"], bundle["path"])
    demand(root == header["eventRoot"], "the receipt is not in the block")

    # The certificate is for this block, or for a later one that has this block in its history.
    certified = bundle["header"]
    descendant = bundle["finality"]["descendant"]
    if descendant is not None:
        certified = descendant["header"]
        later = decode(certified)
        block = domain_hash("block-header", chain + bundle["header"])
        root = merkle_root(block, header["height"], later["height"], descendant["path"])
        demand(root == later["historyRoot"], "the block is no ancestor of the certified one")
    check_certificate(chain, founding_voters(decode(genesis)), certified, bundle["finality"]["certificate"])
    return receipt | {"height": header["height"]}


def describe(receipt: dict) -> str:
    lines = [f"verified {receipt['tx'].hex()} in block {receipt['height']}: {receipt['code']}"]
    for event in receipt["events"]:
        data = json.dumps(decode(event["data"]), default=bytes.hex)
        lines.append(f"  {event['contract']}.{event['name']} {data}")
    return "\n".join(lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path, help="the receipt that consent.py saved")
    parser.add_argument("chain", type=bytes.fromhex, help="the chain id, from a member that you trust")
    options = parser.parse_args()
    try:
        saved = json.loads(options.file.read_text())
        receipt = verify_receipt(options.chain, bytes.fromhex(saved["genesis"]), bytes.fromhex(saved["bundle"]))
    except (OSError, ValueError) as error:
        print(f"not verified: {error}", file=sys.stderr)
        return 4
    except (KeyError, TypeError):
        print("not verified: the file holds no receipt bundle", file=sys.stderr)
        return 4
    print(describe(receipt))
    return 0


if __name__ == "__main__":
    sys.exit(main())
