// Fixes that `--without` takes out. Each edit matches exact source text.
export const FIXES = {}

export function withoutFix({ file, find, put }, source) {
  const parts = source.split(find)
  if (parts.length !== 2) throw new Error(`${file} must contain exactly once: ${find}`)
  return parts.join(put)
}
