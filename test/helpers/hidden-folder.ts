// Runs a command in a mount namespace of its own, where a folder of the system is empty.
import { spawnSync } from 'node:child_process'

/** The program and the arguments that run `line` with an empty `folder`, as the same process. */
export const hiding = (folder, ...line) => [
  'unshare',
  [
    '--map-root-user',
    '--mount',
    'sh',
    '-c',
    'mount -t tmpfs none "$0" && exec "$@"',
    folder,
    ...line,
  ],
]

/** A reason to skip, or false. */
export const cannotHide = (folder) =>
  spawnSync(...hiding(folder, 'true')).status !== 0 &&
  `this machine permits no mount namespace that hides ${folder}`
