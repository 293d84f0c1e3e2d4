// Gives each process of a run a folder for its temporary files, in memory if it can. Every block costs
// each node several syncs, which take processor time on a disk. What a killed process leaves behind is
// the same in both places, and power cuts are tested with helpers/crash-file-system.ts.
import { chmodSync, existsSync, mkdtempSync, readFileSync, statfsSync } from 'node:fs'
import { freemem, tmpdir } from 'node:os'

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

/** Makes a new folder. It is on the disk if the machine has no room, or the user has chosen a TMPDIR. */
export function newScratchFolder({ fitsMemory }) {
  const isInMemory =
    fitsMemory && !process.env['TMPDIR'] && existsSync(MEMORY) && allowsPrograms() && hasRoom()
  // The name is short, because the path of a Unix socket is limited.
  const path = mkdtempSync(`${isInMemory ? MEMORY : tmpdir()}/st-`)
  chmodSync(path, SHARED_MODE)
  return { path, isInMemory }
}
