/** Codes of the gateway process and the portal's API. Code → what it means; what to do next. */
export const GATEWAY_ERRORS = {
  GATEWAY_LISTEN_FAILED:
    'The gateway could not open a port; the details give it and the reason. Stop what uses the port, or choose another.',
  GATEWAY_TLS_REQUIRED:
    'A listener beyond loopback would send health data in clear. Set `tls`, or listen on 127.0.0.1 behind a proxy that ends TLS.',
  GATEWAY_HOST_REFUSED:
    "The request names a host other than the one in the listener's `url`. Use that address, or correct `url`.",
  GATEWAY_BAD_REQUEST: 'The request is malformed. The message names the field and the rule.',
  GATEWAY_TOO_LARGE: 'The request is larger than the limit that the message states.',
  GATEWAY_NOT_FOUND: 'There is nothing at this address, or the caller may not know of it.',
  GATEWAY_UNAUTHENTICATED:
    'The request has no valid signature or token. The message says what is wrong with it.',
  GATEWAY_FORBIDDEN:
    'The caller lacks the role or scope that this request needs, or an administrator has suspended its account or ended its role or licence. The message says which.',
  GATEWAY_OTHER_SOURCE:
    'A strict `$import` left out a chart that has some of its lines from another source. If they ' +
    'come from the same system, import them by the route that stored them. Otherwise send them ' +
    'again without `Prefer: handling=strict`.',
  GATEWAY_RATE_LIMITED: 'The caller sent too many requests. Wait, and try again.',
  GATEWAY_UNAVAILABLE:
    'The network or the custodian is not available. It is safe to send the request again.',
  GATEWAY_QUEUE_FULL:
    'A message must be held, but the review queue has no room. Decide on held messages in the portal, or upgrade from protocol 2, and send it again.',
  GATEWAY_GAP_CHANGED:
    'Nothing was given up, because the gap in the queue has changed or its id is mistyped. Run `stele feed status`, and decide on the gap that it shows.',
  GATEWAY_MEMBER_LEFT:
    "The gateway's institution has left the network. Keep your message, and send it to the successor that the error names.",
  GATEWAY_KEYS_UNAVAILABLE:
    'The gateway could not read or fetch the public keys of a client or of the identity provider. The message and the log name the cause, such as a certificate that is not trusted.',
  GATEWAY_CLIENT_CONFLICT:
    'The client cannot be saved, because its id or name is taken, it has changed meanwhile, or there are too many. Look at `stele client list`.',
  GATEWAY_DATA_LOST:
    'This institution has had a gateway, but its folder or database is now empty. Check `dataDir` or `database`, or run `stele backup restore-gateway BACKUPS --config gateway.yaml`. With no backup, run `stele gateway --config gateway.yaml --start-afresh` once: every caller then gets a new account, and staff wait until an administrator has linked theirs.',
  GATEWAY_DATA_OLD:
    "The gateway's folder or database is older than what the gateway has acknowledged. It rebuilds what it can, for which it needs its node and its custodian; send the request again. If the folder was replaced under a running gateway, restart that gateway. docs/operators/backup.md lists what is lost.",
  GATEWAY_STORE_TOO_NEW:
    "A newer release wrote a value in the gateway's `dataDir`. This release does not read, overwrite or delete it, even for an erasure. Run the newer release again.",
  GATEWAY_DATABASE_UNAVAILABLE:
    "The gateway cannot use PostgreSQL, and the message says why. Start the server, or correct `database` in the gateway's configuration.",
  GATEWAY_DATA_MISPLACED:
    "The gateway's data is not where its configuration says, or cannot be moved there. The message says what to do. See docs/operators/high-availability.md.",
  GATEWAY_REVIEW_NOTE_EXISTS:
    'The review of this emergency has a note already. A note cannot be changed.',
  GATEWAY_HANDED_OVER:
    "This institution is leaving the network, and has begun to pass its patients' accounts to the successor that the details name. Make the change at that member's portal once the departure is complete, or here if it is cancelled.",
  GATEWAY_INTERRUPTED:
    'The active gateway failed during the request. Repeat a read, an update, a conditional create or an HL7 v2 message. Before you repeat anything else, check whether it took effect.',
  GATEWAY_INTERNAL: "The gateway failed. Its log has the cause under the response's trace id.",
} as const
