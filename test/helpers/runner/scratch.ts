// Gives each process of a run a folder in memory for its temporary files. Every block costs each
// node several syncs, which take processor time on a disk. What a killed process leaves behind is
// the same in both places, and power cuts are tested with helpers/crash-file-system.ts.
import { chmodSync, existsSync, mkdtempSync, readFileSync, statfsSync } from 'node:fs'
import { freemem } from 'node:os'

const MEMORY = '/dev/shm'
/** A container often has only 64 MiB there. */
const ROOM_BYTES_MIN = 6 * 2 ** 30
/** Everybody may write, as in /tmp, because PostgreSQL runs as another user. */
const SHARED_MODE = 0o1777

/** Some tests put programs into their folders. */
const allowsPrograms = () =>
  !/^\S+ \/dev\/shm \S+ \S*\bnoexec\b/m.test(readFileSync('/proc/mounts', 'utf8'))

function hasRoom() {
  const { bavail, bsize } = statfsSync(MEMORY)
  return Math.min(bavail * bsize, freemem()) >= ROOM_BYTES_MIN
}

/** Returns a new folder, or undefined if the machine has no room or the user has chosen a TMPDIR. */
export function newScratchFolder() {
  if (process.env['TMPDIR'] || !existsSync(MEMORY) || !allowsPrograms() || !hasRoom()) return
  // The name is short, because the path of a Unix socket is limited.
  const folder = mkdtempSync(`${MEMORY}/st-`)
  chmodSync(folder, SHARED_MODE)
  return folder
}
