/** Translates how an ATLAS definition ends its entries, and joins them into eras. */
import type { StudyExit } from '../../client/study-types.ts'
import type { Context } from './criteria.ts'
import type { Fields } from './fields.ts'

const dateOffset = (offset: Fields): StudyExit => ({
  anchor: offset.choice('DateField', ['StartDate', 'EndDate']) === 'EndDate' ? 'end' : 'start',
  // ATLAS drops an entry whose exit lies before it.
  days: offset.integer('Offset', 0) ?? 0,
})

function refuseCensorWindow(definition: Fields): void {
  definition.object('CensorWindow', (window) => {
    for (const key of ['StartDate', 'EndDate'])
      if (window.text(key)) window.refuse(`CensorWindow's ${key} cannot be translated`)
  })
}

/** A study has no exit from its cohort. The settings that could also change an entry are refused. */
export function skipExit(definition: Fields, context: Context): undefined {
  const unused = ['EndStrategy', 'CensoringCriteria', 'CollapseSettings'].filter(
    (key) => definition.take(key) !== undefined,
  )
  if (unused.length > 0)
    context.note(`A study has no cohort exit and no eras, so it does not use ${unused.join(', ')}.`)
  definition.object('EndStrategy', (strategy) => {
    strategy.skip('CustomEra')
    strategy.object('DateOffset', dateOffset)
  })
  refuseCensorWindow(definition)
}

function drugEra(era: Fields, context: Context): StudyExit {
  era.skip('DrugCodesetId', 'DaysSupplyOverride')
  context.note(
    "The column builds CustomEra from the entries' own records, so an episode may end earlier than ATLAS's drug era.",
  )
  return { anchor: 'end', days: era.integer('Offset', 0) ?? 0, gap: era.integer('GapDays', 0) ?? 0 }
}

/** The exit of a column's entries. It is undefined if an entry never ends. */
export function readExit(definition: Fields, context: Context): StudyExit | undefined {
  refuseCensorWindow(definition)
  if (definition.take('CensoringCriteria') !== undefined)
    context.note(
      'The column does not use CensoringCriteria, so an episode may end later than in ATLAS.',
    )
  const pad = definition.object('CollapseSettings', (settings) => {
    settings.choice('CollapseType', ['ERA'])
    return settings.integer('EraPad', 0)
  })
  const exit = definition.object(
    'EndStrategy',
    (strategy) =>
      strategy.object('DateOffset', dateOffset) ??
      strategy.object('CustomEra', (era) => drugEra(era, context)),
  )
  return exit && { ...exit, gap: (exit.gap ?? 0) + (pad ?? 0) }
}
