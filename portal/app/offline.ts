/** Registers the service worker, which lets the page open offline. */

interface TrustedTypes {
  createPolicy(
    name: string,
    rules: { createScriptURL(): string },
  ): { createScriptURL(input: string): string }
}

const WORKER = 'service-worker.js'

export async function registerWorker(): Promise<void> {
  // Private windows of some browsers have none.
  if (!('serviceWorker' in navigator)) return
  const { trustedTypes } = globalThis as { trustedTypes?: TrustedTypes }
  const policy = trustedTypes?.createPolicy('service-worker', { createScriptURL: () => WORKER })
  await navigator.serviceWorker.register(policy?.createScriptURL(WORKER) ?? WORKER)
}
