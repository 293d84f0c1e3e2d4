// Builds HL7 messages that report and correct results, and adds EVN or IAM segments to others.
import { at, order, oru, result, sent } from './feed-messages.ts'
import { segment } from './hl7v2.ts'

export const PULSE = '8867-4^Pulse^LN'
export const lab = (hour, value, status, obx = {}, obr = {}) =>
  oru(hour, order(status, obr), result(value, status, obx))
export const iam = (hour, fields) => sent('ADT^A60', hour, segment('IAM', { 7: 'A1', ...fields }))
export const withEvn = (text, fields) => text.replace('\rPID', `\r${segment('EVN', fields)}\rPID`)
export const organisms = oru(2, order('F'), result('coli'), result('mitis', 'F', { 1: '2' }))

export const issued = (hour, value, status) => lab(hour, value, status, {}, { 22: at(hour) })
/** Each row is a text, with other fields of its OBX. */
export const report = (hour, status, ...rows) =>
  oru(
    hour,
    order(status),
    ...rows.map(([text, obx], i) => result(text, status, { 1: `${i + 1}`, ...obx })),
  )
