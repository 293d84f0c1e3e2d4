// The codes, resources and questions that the cases of the search test share.

export const SYSTEM = 'urn:test:analytes'
export const SUGAR = 'sugar-QX71'
export const IRON = 'iron-ZK42'
export const LONG = 'series-WV93'
export const CODE = { sugar: `${SYSTEM}|${SUGAR}`, iron: `${SYSTEM}|${IRON}` }
export const NUMBER = { system: 'urn:test:national', value: 'NH77310552K' }
export const details = { who: 'Dr Osei', device: 'desk 2', reason: 'a study' }

export const observation = (id, code, date, more = {}) => ({
  resourceType: 'Observation',
  id,
  status: 'final',
  category: [{ coding: [{ system: 'urn:test:kinds', code: 'laboratory' }] }],
  code: { coding: [{ system: SYSTEM, code }] },
  effectiveDateTime: date,
  valueInteger: 7,
  ...more,
})

export const asked = (where, more) => ({ where, purpose: 'HRESCH', details, ...more })

export const sugar = [{ code: CODE.sugar }]
