/** Starts a worker of the portal's own build, as the content security policy demands it. */

type Policy = { createScriptURL(url: string): string }

/** `url` must come from an import with `?worker&url`, because the policy trusts it unseen. */
export function startWorker(url: string): Worker {
  const { trustedTypes } = self as {
    trustedTypes?: { createPolicy(name: string, rules: Policy): unknown }
  }
  const policy = trustedTypes?.createPolicy('worker', { createScriptURL: () => url }) as
    | Policy
    | undefined
  return new Worker(policy?.createScriptURL(url) ?? url, { type: 'module' })
}
