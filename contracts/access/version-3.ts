/** Version 3 of `access`: a large chart is read one volume at a time. */
import { accessCalls } from '../../primitives/calls/access.ts'
import { call, defineContract } from '../runtime/contract.ts'
import { VOLUME_CODES } from './codes.ts'
import { accessV2, announceChart, CHART_REQUEST_COST, decideChart } from './version-2.ts'

const requestVolume = call({
  args: accessCalls.requestVolume,
  fixedCost: () => CHART_REQUEST_COST,
  openTo: 'anonymous',
  check: (context, { request, volume }) => decideChart(context, request, volume),
  apply: (context, { request }, decided) => announceChart(context, request, decided),
})

export const accessV3 = defineContract({
  ...accessV2,
  version: 3,
  calls: { ...accessV2.calls, requestVolume },
  codes: { ...accessV2.codes, ...VOLUME_CODES },
})
