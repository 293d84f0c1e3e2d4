/** The `backup` section of a node's configuration. */
import { Type, type Static } from 'typebox'
import { s3Schema } from '../../host/s3/config.ts'
import { CLOSED } from '../../primitives/closed-object.ts'

const path = (description: string) => Type.String({ minLength: 1, description })
const count = (minimum: number, maximum: number, value: number, description: string) =>
  Type.Integer({ minimum, maximum, default: value, description })
const { endpoint, region, credentialsFile, virtualHosted, allowInsecure } = s3Schema.properties

export const backupSchema = Type.Object(
  {
    to: path('Folder, or `s3://BUCKET/FOLDER`, for [scheduled backups](../operators/backup.md).'),
    s3: Type.Optional(
      Type.Object({ endpoint, region, credentialsFile, virtualHosted, allowInsecure }, CLOSED),
    ),
    passphraseFile: Type.Optional(path("One-line file with the backups' passphrase.")),
    everyHours: count(1, 24, 24, 'Hours between backups. Each one reads all data.'),
    atHour: count(0, 23, 2, "Hour of the machine's local time from which `everyHours` counts."),
    keepDays: count(1, 3660, 21, 'Days that a backup is kept at least. More days delay erasure.'),
    stateDir: Type.Optional(path('Working folder, which the node reads. Default: `dataDir`.')),
    custodian: Type.Optional(path('Default: `custodian.yaml` beside this file.')),
    gateway: Type.Optional(path('Default: `gateway.yaml` beside this file, if there is one.')),
  },
  CLOSED,
)
export type BackupConfig = Static<typeof backupSchema>

export function resolveBackup(given: BackupConfig, at: (path: string) => string): BackupConfig {
  const backup = structuredClone(given)
  for (const key of ['to', 'passphraseFile', 'stateDir', 'custodian', 'gateway'] as const)
    if (backup[key] !== undefined && !/^\w+:\/\//.test(backup[key])) backup[key] = at(backup[key])
  if (backup.s3?.credentialsFile) backup.s3.credentialsFile = at(backup.s3.credentialsFile)
  return backup
}
