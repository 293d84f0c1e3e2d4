/** Checks the output of `stele device prove`, for the page "Check a proof". */
import type { JSX } from 'preact'
import { SteleError, toHex } from 'stele'
import { verifyPointProof, type PointProof } from 'stele/portal'
import type { ProofVerdict } from '../../../portal/app/add-on.ts'
import type { Network } from '../../../portal/app/network.ts'
import { measures, proofText as text } from '../../../portal/text/add-ons/devices.ts'
import { formatMoment } from '../../../portal/ui/format.ts'
import { Card, Facts, Note } from '../../../portal/ui/page.tsx'
import { valueText } from './shared.ts'

/** A file has the points of one instant. Each costs a signature check, which blocks the page. */
const POINTS_MAX = 200

/** The verdict does not say "valid", because the ledger does not vouch for the device's key. */
export function checkPointProofs({ client }: Network, json: string): ProofVerdict {
  const proofs = parseList(json).map(verifyPointProof)
  if (proofs.some(({ chain }) => chain !== toHex(client.chain.id)))
    throw new SteleError({
      code: 'PROOF_WRONG_CHAIN',
      message: 'the proof is from another network',
    })
  const content = (
    <>
      <Note tone="warning">
        <p>{text.compare}</p>
        <p>{text.limits}</p>
      </Note>
      {proofs.map((proof, at) => (
        <SignedPoint key={at} proof={proof} />
      ))}
    </>
  )
  return { title: text.title, content }
}

function parseList(json: string): unknown[] {
  let list: unknown[]
  try {
    list = [JSON.parse(json)].flat()
  } catch (cause) {
    throw new SteleError({ code: 'CODEC_MALFORMED', message: 'the file is not JSON', cause })
  }
  if (list.length > POINTS_MAX)
    throw new SteleError({ code: 'CODEC_TOO_LARGE', message: 'the file has too many points' })
  return list
}

function SignedPoint({ proof }: { readonly proof: PointProof }): JSX.Element {
  const [startMs, endMs, value] = proof.point
  const [name] = measures[proof.measure]
  return (
    <Card title={`${name}: ${valueText(proof.measure, value)}`}>
      <Facts
        items={[
          [text.from, formatMoment(startMs)],
          [text.to, formatMoment(endMs)],
          [text.key, <code>{proof.key}</code>],
        ]}
      />
    </Card>
  )
}
