// Runs the sessions of several sites in one process, and carries their messages.
import { listAnalyses } from '../../../add-ons/studies/datasets/models/analyses.ts'
import { Channel } from '../../../add-ons/studies/datasets/models/channel.ts'
import { countPatients } from '../../../add-ons/studies/datasets/models/counts.ts'
import { fitModel } from '../../../add-ons/studies/datasets/models/fit.ts'
import { modelSession } from '../../../add-ons/studies/datasets/models/session.ts'
import { systemRandom } from '../../../host/system.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { rowOf } from './patients.ts'

const filled = (byte) => new Uint8Array(32).fill(byte)

export function partiesOf(members) {
  const signers = members.map((member) => createSigner(filled(member)))
  const sites = members.map((member, at) => ({ member, keys: [signers[at].publicKey] }))
  const shared = { chain: filled(8), request: filled(9), sites, random: systemRandom }
  return members.map((member, at) => ({ ...shared, member, signer: signers[at] }))
}

/** Returns each site's result. `carry` may change the messages of a turn. */
export async function relay(sessions, carry = (messages) => messages) {
  let messages = []
  for (let turn = 0; ; turn++) {
    const heard = messages
    const answers = await Promise.all(sessions.map((session) => session.next(heard)))
    const values = answers.map(({ value }) => value)
    if (answers[0].done) return values
    messages = carry(values, turn)
  }
}

/** `recorded` holds each site's earlier models, which must have had the same patients. */
export async function fitAtSites(study, patients, { recorded = new Map(), incomplete = 0 } = {}) {
  const sessions = partiesOf(study.sites).map((party) => {
    const own = patients.filter(({ site }) => site === party.member)
    const rows = own.map((patient) => rowOf(study.model.kind, patient))
    const earlier = recorded.get(party.member) ?? []
    const record = async (variables) => {
      const model = {
        request: String(earlier.length).padStart(64, '0'),
        k: study.privacy.k,
        variableCount: variables.length,
        rows: rows.map((_, at) => variables.map(({ values }) => values[at])),
      }
      recorded.set(party.member, [...earlier, model])
    }
    const forgetValues = async () => recorded.set(party.member, earlier)
    const history = { earlier, reserve: async () => true, release() {}, record, forgetValues }
    return modelSession(party, listAnalyses(study)[0], { rows, incomplete, history })
  })
  return (await relay(sessions))[0]
}

/** The fit as the sites know it, before they round it. */
export async function exactFit(study, patients) {
  function* session(party) {
    const own = patients.filter(({ site }) => site === party.member)
    const rows = own.map((patient) => rowOf(study.model.kind, patient))
    const channel = yield* Channel.open(party)
    return yield* fitModel(channel, study, yield* countPatients(channel, study, rows, 0))
  }
  return (await relay(partiesOf(study.sites).map(session)))[0]
}
