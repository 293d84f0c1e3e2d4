/** Says which layer a source file belongs to, and so which rules it obeys. */

/**
 * Returns the path that a file would have in the core: `add-ons/coin/gateway/routes.ts` becomes
 * `gateway/coin/routes.ts`. An add-on's `index.ts` counts as part of its command.
 */
export function pathInLayer(path: string): string {
  return path
    .replace(/^add-ons\/([^/]+)\/(?:cli\/|(?=index\.ts$))/, 'cli/commands/$1/')
    .replace(/^add-ons\/([^/]+)\/([^/]+)\//, '$2/$1/')
    .replace(/^main\/portal\//, 'portal/main/')
}
