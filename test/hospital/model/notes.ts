// Episodes of clinical notes, whose number is in the third component of TXA-12.
import { segment, stamp } from './hl7.ts'

/** T02 is a draft, T08 corrects it, T10 replaces it with a note of a new number, and T11 cancels it. */
const note = (...events) =>
  function* (story, patient) {
    const written = story.tick()
    const thing = {}
    let number = story.id('NOTE')
    let text
    for (const event of events) {
      const parent = event === 'T10' ? `^^${number}` : ''
      if (parent) number = story.id('NOTE')
      const isCancelled = event === 'T11'
      if (!isCancelled) text = `Come back in ${story.size++} days.`
      patient.facts.set(thing, isCancelled ? [] : `note ${text}`)
      const txa = segment('TXA', {
        1: 1,
        2: 'DS^Discharge summary',
        3: 'TX',
        4: stamp(written),
        12: `^^${number}`,
        13: parent,
        17: event === 'T02' ? 'PA' : 'AU',
        19: isCancelled ? 'CA' : 'AV',
      })
      const segments = [
        segment('EVN', { 1: event, 2: stamp(story.tick()) }),
        story.sender('EHR').pid(patient),
        txa,
        !isCancelled && segment('OBX', { 1: 1, 2: 'TX', 3: 'NOTE', 5: text, 11: 'F' }),
      ]
      yield story.send(story.write('EHR', patient.site, `MDM^${event}`, segments))
    }
  }

export const NOTES = {
  'corrected note': note('T02', 'T08'),
  'replaced note': note('T02', 'T10'),
  'cancelled note': note('T02', 'T11'),
}
