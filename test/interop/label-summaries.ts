// Gives the labeller's verdict on a resource as one line, and reads tables of the expected lines.
import { createLabeller } from '../../interop/labels/labeller.ts'

export const labeller = createLabeller()
export const summary = (type, resource) => {
  const { confidentiality, topics } = labeller.judge(type, resource)
  return [confidentiality, ...topics].join(' ')
}
export const coded = (system, code, type = 'Condition') =>
  summary(type, { code: { coding: [{ system, code }] } })
export const worded = (text) => summary('Condition', { code: { text } })

export const rows = (table) =>
  table
    .trim()
    .split('\n')
    .map((line) => line.split(' => ').map((cell) => cell.trim()))
