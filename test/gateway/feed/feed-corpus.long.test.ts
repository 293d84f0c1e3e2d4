// The HL7 v2 messages of the corpus, over one MLLP connection.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { WITH_TRAINING } from '../../helpers/inputs/hl7v2.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { exporterOf } from '../fhir-read/exported.ts'

t.setTimeout(0)
const { fhir, folderOf, restartGateway } = await startSampleNetwork(t, { members: 1 })
const exported = exporterOf(fhir)

const MESSAGES = corpusPath('hl7v2/messages')
const WITH_CORPUS = { timeout: 600_000, skip: MESSAGES === undefined && CORPUS_ABSENT }
/** It gives the social security number of the first message's patient to a man born in 1961. */
const HELD = ['ADT01-28.hl7']
/** It asks for no acknowledgement, and is about two patients. */
const SILENT = 'ADT-A40-02.hl7'

t.test('the corpus arrives over MLLP, and a resend stores nothing', WITH_CORPUS, async (t) => {
  await setYamlValue(join(folderOf(1), 'custodian.yaml'), ['senders'], WITH_TRAINING)
  t.teardown(() => setYamlValue(join(folderOf(1), 'custodian.yaml'), ['senders'], []))
  const [port] = await freePorts(1)
  await restartGateway(1, { mllp: { port, client: 'development' } })
  const names = readdirSync(MESSAGES).sort()
  const bytesOf = (name) => readFileSync(join(MESSAGES, name))
  const stream = Buffer.concat(names.map((name) => framed(bytesOf(name))))
  const answered = names.filter((name) => name !== SILENT)
  const send = async () => {
    const acks = await exchange(port, stream)
    t.same(
      acks.map(({ controlId }) => controlId),
      answered.map((name) => String(bytesOf(name)).split('|')[9]),
    )
    t.same(
      answered.filter((_, at) => !['AA', 'CA'].includes(acks[at].code)),
      [],
    )
    t.same(
      answered.filter((_, at) => /MESSAGE_HELD/.test(acks[at].text)),
      HELD,
    )
  }
  await send()
  const stored = await exported(1, '$export?_type=DocumentReference')
  const originals = (await stored.download()).flatMap(({ content }) =>
    content.map(({ attachment }) => String(Buffer.from(attachment.data ?? '', 'base64')).trim()),
  )
  t.same(
    answered.filter((name) => !originals.includes(String(bytesOf(name)).trim())),
    HELD,
  )
  const { json: found } = await fhir(1, 'GET', 'Patient?identifier=D26376273')
  t.match(found.entry, [{ resource: { birthDate: '2007-07-06' } }])
  const { json: given } = await fhir(1, 'GET', `Immunization?patient=${found.entry[0].resource.id}`)
  t.match(given.entry, [{ resource: { vaccineCode: { coding: [{ code: '140' }] } } }])

  await send()
  const since = await exported(1, `$export?_since=${stored.manifest.transactionTime}`)
  t.same(since.manifest.output, [])
})
