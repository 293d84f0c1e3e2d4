/** Opens a filled folder for a restore: its keys, and a client of another member's node. */
import { join } from 'node:path'
import { loadCustodianConfig, type CustodianConfig } from '../../../custodian-api/config/config.ts'
import { exists } from '../../../host/files.ts'
import { plainYaml } from '../../../host/yaml-writer.ts'
import { openInstitution, type Institution } from '../../../institution/core/institution.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { keyPassphrase, type PassphraseSettings } from '../../../keystore/key-passphrase.ts'
import { readKeys, signPublicKey, type OperatorKeys } from '../../../keystore/keys.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { SteleError } from '../../../primitives/error.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GivenTls } from '../../setup/certificates.ts'
import { sitePaths } from '../../setup/site.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { configOptions } from '../../support/own-files.ts'
import type { LossOptions } from '../member/check-change.ts'
import { offlineGovernanceKey } from '../member/offline-key.ts'
import type { BackupOptions } from './options.ts'
import {
  foreignTls,
  governancePath,
  type OpenKeys,
  type ReplacementOptions,
} from './replacement.ts'
import { readRestoreNote, type RestoreNote } from './restore-folder.ts'

export interface RestoreOptions extends BackupOptions, ReplacementOptions, GivenTls, LossOptions {
  /** Absolute. */
  readonly dir: string
  readonly rpc: string
  /** Stands for the operator's yes to a restore without a backup. */
  readonly withoutBackup?: boolean
}

export interface Session {
  readonly options: RestoreOptions
  readonly note: RestoreNote
  readonly isSite: boolean
  readonly isDevelopment: boolean
  readonly config: CustodianConfig
  /** The configuration file with which a printed command reaches the other member's node. */
  readonly configPath: string
  /** The options that give a printed command that file and that node. */
  readonly peerOptions: readonly string[]
  /** It asks only the other member's node. The own one may run, and still be far behind. */
  readonly desk: Institution
  readonly governance: Uint8Array
  readonly operator: OperatorKeys
  /** The operator's. */
  readonly passphrase: string
  nodePassphrase(): Promise<string>
}

/** A passphrase file on the command line wins over the configuration. */
const given = (file: string | undefined, settings: PassphraseSettings): PassphraseSettings =>
  file === undefined ? settings : { passphraseFile: file }

/** `opened` has the keys, if this run filled the folder. Throws `RESTORE_NOT_A_MEMBER`. */
export async function openSession(
  options: RestoreOptions,
  opened: OpenKeys | undefined,
): Promise<Session> {
  const { dir, rpc } = options
  const paths = sitePaths(dir)
  const config = loadCustodianConfig(paths.custodian)
  const isSite = exists(paths.site)
  const settings = given(options.operatorPassphraseFile, config)
  const readGovernance = (): Promise<Uint8Array> =>
    isSite && options.governance === undefined
      ? offlineGovernanceKey(options)
      : readGovernanceKey(governancePath(dir, options), options.governancePassphraseFile, settings)
  const governance = opened?.governance ?? (await readGovernance())
  const passphrase = opened?.operatorPassphrase ?? (await keyPassphrase('operator', settings))
  const operator = await readKeys(config.operator, 'operator', passphrase)
  const rpcTls = foreignTls(dir, plainYaml(paths.custodian), options, exists)
  // The status token is for the own node alone.
  const atPeer = { ...config, rpc, rpcTls, statusTokenFile: null }
  const desk = await openInstitution(atPeer, passphrase)
  try {
    await requireMember(desk, governance)
  } catch (error) {
    await desk.close()
    throw error
  }
  const configPath = exists(join(dir, 'restore.yaml')) ? join(dir, 'restore.yaml') : paths.custodian
  return {
    options,
    note: await readRestoreNote(dir),
    isSite,
    isDevelopment: desk.client.chain.genesis.kind === 'development',
    config,
    configPath,
    peerOptions: [...configOptions(configPath), '--rpc', rpc],
    desk,
    governance,
    operator,
    passphrase,
    nodePassphrase: async () =>
      opened?.nodePassphrase ??
      keyPassphrase('node', given(options.nodePassphraseFile, loadConfig(paths.config))),
  }
}

async function requireMember({ client, member }: Institution, governance: Uint8Array) {
  const chain = toHex(client.chain.id)
  const membership = await client.call('cluster_membership', {})
  const isActive = membership.members.some((each) => each.member === member && each.active)
  if (!isActive || (await client.call('chain_info', {})).chain !== chain) {
    const message = "the folder's institution is not a member of the network at --rpc"
    throw new SteleError({ code: 'RESTORE_NOT_A_MEMBER', message, details: { member, chain } })
  }
  mustBeGovernanceKey(signPublicKey(governance), member, membership)
}
