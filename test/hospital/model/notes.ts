// Episodes of clinical notes, which a later message finds by their number.
import { segment, stamp } from './hl7.ts'

/** For each habit, TXA-12 and TXA-13 as the ordering system writes them. */
const SPELLINGS = {
  whole: (number) => `${number}^EHR`,
  bare: (number) => number,
  'third component': (number) => `^^${number}`,
  'third component, with a namespace': (number) => `^EHR^${number}`,
}

/** T02 is a draft, T08 corrects it, T10 replaces it with a note of a new number, and T11 cancels it. */
const note = (...events) =>
  function* (story, patient) {
    const written = story.tick()
    const spell = SPELLINGS[story.sender('EHR').habits.noteNumber]
    const thing = {}
    let number = story.id('NOTE')
    let text
    for (const event of events) {
      const parent = event === 'T10' ? spell(number) : ''
      if (parent) number = story.id('NOTE')
      const isCancelled = event === 'T11'
      if (!isCancelled) text = `Come back in ${story.size++} days.`
      patient.facts.set(thing, isCancelled ? [] : `note ${text}`)
      const txa = segment('TXA', {
        1: 1,
        2: 'DS^Discharge summary',
        3: 'TX',
        4: stamp(written),
        12: spell(number),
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
  'replacement corrected': note('T02', 'T10', 'T08'),
  'cancelled note': note('T02', 'T11'),
}
