export const ACCESS_CODES = {
  SECTIONS_UNORDERED: 'the section numbers must be strictly ascending',
} as const

export const HIT_CODES = {
  HIT_INVALID: 'the handle is not of an open search of the caller; search again',
  HIT_CLOSED: 'the hit can no longer be disclosed, because a consent, a record or the policy has changed',
} as const

export const VOLUME_CODES = {
  CHART_IN_VOLUMES: 'the chart is too large for one request; update the SDK, or name records or a volume',
  HIT_OUTDATED: 'the hits were moved or corrected during the search, and no longer fit one decision; search again',
} as const
