/**
 * Version 2 of `records`: format 1 cannot add to a record that is packed, withdrawn or erased, and
 * cannot store what the patient has forbidden to collect.
 */
import { isIdInChart } from '../../primitives/calls/charts/pack-labels.ts'
import type { RegisterArgs } from '../../primitives/calls/records.ts'
import { sectionLabels } from '../access/section-labels.ts'
import { collectionRefusal } from '../access/writes.ts'
import { isChartClosed } from '../charts/read.ts'
import { heads, marks } from '../charts/tables.ts'
import { call, defineContract, refuserOf, sourcesOf } from '../runtime/contract.ts'
import type { Call } from '../runtime/contract.ts'
import { RECORDS_CODES, RECORDS_V2_CODES } from './codes.ts'
import { recordsContract } from './contract.ts'

const codes = { ...RECORDS_CODES, ...RECORDS_V2_CODES }
const refuse = refuserOf(codes)
const first = recordsContract.calls['register'] as Call<RegisterArgs, unknown>

const register = call({
  ...first,
  check(context, args) {
    const { subject, record } = args
    if (isIdInChart(subject, record)) return refuse('RECORD_PACKED')
    // Version 1 checks first, so that only a permitted writer learns the state of the record.
    const checked = first.check(context, args)
    if ('code' in checked) return checked
    const isRefused = collectionRefusal(sourcesOf(context), subject, context.caller.account)
    if (args.sections.map(sectionLabels).some(isRefused)) return refuse('COLLECTION_REFUSED')
    const head = context.get(heads, subject)
    if (head === undefined) return checked
    const mark = context.get(marks, record)
    if (head.erased || (mark?.state ?? 'live') !== 'live') return refuse('RECORD_CLOSED')
    if (isChartClosed(context, context.block.protocol, subject)) return refuse('RECORD_CLOSED')
    return mark?.continued === true ? refuse('RECORD_PACKED') : checked
  },
})

export const recordsV2 = defineContract({
  ...recordsContract,
  version: 2,
  codes,
  calls: { register },
})
