// Fixes that `--without` takes out. Each edit matches exact source text.
export const FIXES = {
  'late-results': {
    bug: 'MSH-7 alone decides which version is newer',
    file: 'interop/updates/versions.ts',
    find: 'const byRank = by(a.rank, b.rank)',
    put: 'return by(a.sent, b.sent); const byRank = 0',
  },
  'short-pid': {
    bug: 'a short PID deletes what it omits',
    file: 'interop/updates/patient.ts',
    find: '!sent.has(name) && !cleared.includes(name)',
    put: '!sent.has(name) && fields.delete(name)',
  },
}

export function withoutFix({ file, find, put }, source) {
  const parts = source.split(find)
  if (parts.length !== 2) throw new Error(`${file} must contain exactly once: ${find}`)
  return parts.join(put)
}
