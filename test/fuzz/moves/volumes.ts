// Indexed charts with tiny volumes, and the requests that read them.
import { ChartIndex, NO_PROGRESS } from '../../../contracts/charts/volumes/chart-index.ts'
import { progress } from '../../../contracts/charts/volumes/tables.ts'
import { Volumes } from '../../../contracts/charts/volumes/volumes.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { findVolume } from '../../../node/charts/find-volume.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { VOLUMES_PROTOCOL } from '../../../primitives/protocol.ts'
import { NOTHING } from '../draw.ts'
import { guarded } from '../replicas.ts'
import { erasing, newEntries, packOf, storing } from './charts.ts'
import { often, patient } from './choices.ts'
import { askerOf, chartRequest } from './reading.ts'

/** The run is a production network, where no call sets the size. The rows so far are the backlog. */
function divide(s, d) {
  if (s.facts.protocol < VOLUMES_PROTOCOL) throw NOTHING
  for (const { id, name } of s.accounts('patient')) {
    if (s.reader.get(progress, id) !== undefined) continue
    const volumeBytes = d.of(0, 2048, 4096)
    s.log.push(`preset the volumes of ${name} to ${volumeBytes} bytes`)
    s.replicas.preset(progress, [id], { ...NO_PROGRESS, volumeBytes })
  }
}

export const volumes = {
  ...storing,
  ...erasing,
  'tiny volumes': divide,
  'an import that leaves a backlog': often(0.15, (s, d) => {
    const subject = patient(s, d)
    const id = d.bytes(16)
    for (const part of [0, 1, 2]) {
      const changes = { import: { id, part, last: part === 2 } }
      s.send(packOf(s, d, subject, newEntries(d, subject, 400), changes))
    }
  }),
  'charts.advanceIndex': often(2, (s, d) => {
    const subject = patient(s, d)
    const args = { subject: subject.id, volumeBytes: d.chance(0.1) ? 4096 : null }
    return { by: d.chance(0.3) ? subject : s.custodian(subject), args }
  }),
  'access.requestVolume': often(4, (s, d) => {
    const { by, args: request } = chartRequest(s, d, askerOf(s, d))
    const all = guarded('the index', () => new Volumes(new ChartIndex(s.reader, request.subject)))
    const volume = all.count > 0 && d.chance(0.9) ? all.at(d.below(all.count)).id : d.bytes()
    return { by, args: { request, volume } }
  }),
  'a walk through the volumes': often(3, (s, d) => {
    if (s.facts.protocol < VOLUMES_PROTOCOL) throw NOTHING
    const { by, args: request } = chartRequest(s, d, askerOf(s, d))
    const asked = { ...request, requester: by.id }
    const drafts = []
    for (let after; after !== null;) {
      // The time is that of the block below.
      const sources = sourcesAt(s.reader, s.now + 1n)
      const { status, volume } = guarded('volume_next', () => findVolume(sources, asked, after))
      if (status === 'undivided') throw NOTHING
      if (status === 'found')
        drafts.push({
          call: 'access.requestVolume',
          by,
          args: { request, volume: fromHex(volume) },
        })
      after = volume
    }
    s.checks.walk(by, request, s.block(drafts))
  }),
}
