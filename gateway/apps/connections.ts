/**
 * Stores connections, each of which is one person's approval of one SMART application. The ledger
 * is asked before each use, so a revoked consent or a lost key ends a connection at once.
 *
 * Each person's connections are stored as one list, under a pseudonym of her account. The owner is
 * the person who approved, and the reader is the account under which the application reads.
 */
import { randomUUID } from 'node:crypto'
import { resumptionsOf } from '../../contracts/identity/resumptions.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import type { Grant } from '../auth/caller.ts'
import { callerKeys } from '../auth/enrolled.ts'
import { ApplicationScopes, hasWriteScope, parseScope, resourceScopes } from '../auth/scopes.ts'
import { Clients } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { unlessEmpty, type Ended } from '../core/lifetime.ts'
import { forbidden } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import type { Approval, ApprovedChart } from './approval.ts'
import { withoutWritesBeyond, widestWriteScopes } from './write-scopes.ts'

interface Connection extends Approval {
  /** The name of its list, a dot, and a random part. */
  readonly id: string
}

/** The most connections that one person can have. */
const CONNECTIONS_MAX = 64
const LIST_BYTES_MAX = CONNECTIONS_MAX * 32 * 1024

const listNameOf = (id: string): string => id.split('.', 1)[0]!
/** Whether a patient approved. Only then does the application read under a service account. */
const isOfPatient = ({ reader }: Approval): boolean => reader.profile.kind === 'service'

/**
 * Whether the approval has no patient scope. It goes by what was approved, so a token with fewer
 * scopes reaches no further patient.
 */
const isForAnyPatient = ({ scope }: Approval): boolean =>
  resourceScopes(scope).every(({ level }) => level !== 'patient')

/**
 * Whether a patient's new approval ends an earlier one, because it leaves out some of its scopes.
 * Her consent on the ledger cannot enforce that, as it knows neither queries nor offline access.
 */
function supersedes(approval: Approval, earlier: Approval): boolean {
  if (!isOfPatient(approval) || earlier.client !== approval.client) return false
  const approved = new ApplicationScopes(approval.scope)
  const earlierScopes = earlier.scope
    .split(' ')
    .filter((word) => word === 'offline_access' || parseScope(word))
  return earlierScopes.some((word) => approved.narrow(word) !== word)
}

/** Drops one connection from a full list: the same application's oldest, or else the oldest. */
function withRoomFor({ client }: Approval, list: Connection[]): Connection[] {
  if (list.length < CONNECTIONS_MAX) return list
  const oldest = list.find((each) => each.client === client) ?? list[0]
  return list.filter((each) => each !== oldest)
}

const accountsIn = ({ owner, charts }: Approval): string[] =>
  [owner, ...charts].map(({ account }) => account)

/**
 * Removes erased patients from a connection. A connection ends with its owner or its first chart.
 */
function withoutErased(connection: Connection, ended: Ended): Connection[] {
  const ownerAndFirstChart = accountsIn(connection).slice(0, 2)
  if (ownerAndFirstChart.some(ended.hasPatient)) return []
  const charts = connection.charts.filter(({ account }) => !ended.hasPatient(account))
  return [{ ...connection, charts }]
}

export class Connections {
  /** Set while the network's protocol is too old for clinicians' applications. */
  isForPatientsOnly = false
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Stores an approval, and returns the connection's id. Throws unless all of it is valid. */
  async open(given: Approval): Promise<string> {
    const approval = { ...given, resumptions: await this.#readResumptions(given) }
    const validCharts = await this.#findValidCharts(approval)
    // Refuse if the approval as a whole is invalid (undefined), or if any of its charts is.
    if (validCharts?.length !== approval.charts.length) {
      throw forbidden(
        isOfPatient(approval)
          ? 'each account needs a consent of its own to this application'
          : 'the linked account is not confirmed, or could read more than you may',
      )
    }
    const id = `${this.#pseudonym(approval.owner.account)}.${randomUUID()}`
    await this.#changeList(listNameOf(id), (before) => {
      const list = before.filter((each) => !supersedes(approval, each))
      return [...withRoomFor(approval, list), { ...approval, id }]
    })
    return id
  }

  /**
   * Builds the grant for one request, within the approval and the client's present registration.
   * Returns undefined if the connection has ended, and throws if the ledger cannot be asked.
   */
  async grantOf(id: string, asked: string): Promise<Grant | undefined> {
    const connection = await this.#revalidate(id)
    if (connection === undefined) return undefined
    const client = this.#context.service(Clients).get(connection.client)
    if (client === undefined) return undefined
    const isPatient = isOfPatient(connection)
    // The scope is what was asked for, cut down to the approval, then to the client's registration,
    // and then to the writes that the gateway allows.
    const approved = new ApplicationScopes(client.scopes).narrow(
      new ApplicationScopes(connection.scope).narrow(asked),
    )
    // An empty limit allows no writes.
    const writeLimit = client.mayWrite ? widestWriteScopes(this.#context.config, isPatient) : ''
    const scope = withoutWritesBeyond(writeLimit, approved)
    const isStillApproved = async (): Promise<boolean> =>
      (await this.grantOf(id, asked))?.author?.scope === scope
    const author = hasWriteScope(scope)
      ? { account: connection.owner.account, isPatient, client: client.id, scope, isStillApproved }
      : undefined
    const readerProfile = { ...connection.reader.profile, ...(isPatient && { name: client.name }) }
    const { keys } = callerKeys((label) => this.#context.secret(label), readerProfile.id)
    const signer = this.#context.clientOf({ id: fromHex(connection.reader.account), ...keys })
    const charts = connection.charts.map(({ account }) => ({
      subject: fromHex(account),
      client: signer,
    }))
    // Paging cursors are bound to a profile's id, so each connection gets its own.
    const profile = { ...readerProfile, id: `connection ${id}`, accountOf: readerProfile.id }
    const copyHolder = `application ${client.id} of ${connection.owner.account}`
    const grant = {
      profile,
      scope,
      charts,
      connection: id,
      copyHolder,
      application: client.name,
      author,
    }
    if (!isPatient)
      return { ...grant, purpose: 'TREAT', isForAnyPatient: isForAnyPatient(connection) }
    // A patient's `fhirUser` is her Patient resource, so these scopes must let it be read.
    const namesUser = scope.split(' ').some((each) => each === 'fhirUser' || each === 'profile')
    return { ...grant, scope: namesUser ? `${scope} patient/Patient.r` : scope, purpose: 'PATRQT' }
  }

  /** Returns SMART's launch context. `sub` is a pseudonym that differs for each application. */
  async contextOf(
    id: string,
  ): Promise<{ sub: string; patient?: string; fhirUser: string } | undefined> {
    const connection = await this.#readConnection(id)
    if (connection === undefined) return undefined
    const patient = connection.charts[0]?.account
    return {
      sub: this.#pseudonym(`${connection.owner.account} ${connection.client}`),
      ...(patient !== undefined && { patient }),
      fhirUser: isOfPatient(connection)
        ? `Patient/${patient}`
        : `Practitioner/${connection.reader.account}`,
    }
  }

  end(id: string): Promise<void> {
    return this.#changeList(listNameOf(id), (list) => list.filter((each) => each.id !== id))
  }

  endAllOf(account: string): Promise<void> {
    return this.#changeList(this.#pseudonym(account), () => [])
  }

  /** Updates `isForPatientsOnly` from the network's protocol. */
  async checkProtocol(): Promise<void> {
    const { institution, signal } = this.#context
    const { protocol = 1 } = await institution.client.call('node_info', {}, { signal })
    this.isForPatientsOnly = protocol < AUTHORITY_PROTOCOL
  }

  /** Deletes what has ended unnoticed, such as a connection whose consent was revoked. */
  async sweep(): Promise<void> {
    const store = await this.#store()
    for await (const [, list] of store.entries())
      for (const { id } of list) await this.#revalidate(id)
  }

  /**
   * Returns a connection with the charts that are still valid on the ledger, or undefined if it has
   * ended. What has ended is deleted, so nothing brings it back.
   */
  async #revalidate(id: string): Promise<Connection | undefined> {
    const connection = await this.#readConnection(id)
    if (connection === undefined) return undefined
    const isRegistered = this.#context.service(Clients).get(connection.client) !== undefined
    const charts = isRegistered ? await this.#findValidCharts(connection) : undefined
    if (charts === undefined) {
      await this.end(id)
      return undefined
    }
    const trimmed = { ...connection, charts }
    if (charts.length < connection.charts.length)
      await this.#changeList(listNameOf(id), (list) =>
        list.map((each) => (each.id === id ? trimmed : each)),
      )
    return trimmed
  }

  #readResumptions({ owner, charts }: Approval): Promise<Record<string, number>> {
    const { institution, signal } = this.#context
    return remoteState(institution.client, 'linearizable', { signal }).read((reader) =>
      Object.fromEntries(
        [owner, ...charts].map(({ account }) => [account, resumptionsOf(reader, fromHex(account))]),
      ),
    )
  }

  /** Asks the ledger for which charts the approval still holds. Undefined if it has ended. */
  async #findValidCharts(approval: Approval): Promise<ApprovedChart[] | undefined> {
    const { institution, signal } = this.#context
    const { genesis, periods } = institution.client.chain
    const { upheldCharts } = await import('./approval.ts')
    const members = new Set(periods.flatMap(({ set }) => set.voters.map(({ member }) => member)))
    const network = { parameters: genesis.parameters, members: [...members] }
    const state = remoteState(institution.client, 'linearizable', { signal })
    return state.read((reader) => {
      const protocol = protocolAt(reader, NO_END)
      const timeMs = state.notBefore(Date.now())
      return upheldCharts({ ...network, reader, protocol, timeMs }, approval)
    })
  }

  async #readConnection(id: string): Promise<Connection | undefined> {
    const store = await this.#store()
    const list = await store.get(listNameOf(id))
    return list?.find((each) => each.id === id)
  }

  async #changeList(name: string, change: (list: Connection[]) => Connection[]): Promise<void> {
    const store = await this.#store()
    await store.exclusive(name, async () => {
      const list = change((await store.get(name)) ?? [])
      await (list.length > 0 ? store.put(name, list) : store.delete(name))
    })
  }

  #pseudonym(of: string): string {
    return toHex(this.#context.secret(`connections ${of}`))
  }

  #store(): Promise<Store<Connection[]>> {
    return this.#context.store('connections', {
      bytesMax: LIST_BYTES_MAX,
      patientsOf: (list) => list.flatMap(accountsIn),
      without: (list, ended) => unlessEmpty(list.flatMap((each) => withoutErased(each, ended))),
    })
  }
}
