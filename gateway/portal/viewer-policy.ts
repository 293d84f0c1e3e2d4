/** The content security policy of the public viewer for SMART Health Links. */

/**
 * A link may name any host, so this page may call any. The sandbox gives it an origin of its own:
 * it cannot reach the wallets in this origin's storage, and no page that holds one can script it.
 */
export function viewerPolicy(origin: string): string {
  // Only a portal on loopback runs without TLS.
  const loopback = origin.startsWith('http:') ? ' http://127.0.0.1:* http://localhost:*' : ''
  return [
    'sandbox allow-scripts allow-forms allow-modals allow-downloads',
    "default-src 'none'",
    // Browsers differ on what 'self' means in a sandbox.
    ...['script', 'style', 'img'].map((kind) => `${kind}-src 'self' ${origin}`),
    `connect-src https:${loopback}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')
}
