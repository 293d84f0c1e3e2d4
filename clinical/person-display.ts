/** Tells a person's name from the clinic or the role that a sender has written with it, or in its place. */

const SEPARATOR = /[,;:()[\]/|\n]|\s[-–—]\s|\s(?:at|from|of)\s/u
/** A title, and the word after it. */
const TITLED_NAME = /^(?:(?:dra?|doctora?|prof|mrs?|ms|miss|sra?)\.?\s+)+\S+/iu
/** Words that name a place, a team or a field of care, in English and Spanish. */
const SERVICE_WORDS = `cl[ií]nic.* cent(?:er|re|ro) unit unidad ward dep(?:t|art.*) services? servicio
  team equipo group grupo program.* office hospital lab(?:orator.*)? pharmac.* farmac.* nurs(?:e|es|ing)
  enfermer.* counsel.* worker specialist co-?ordinator advis[eo]r provider health salud care medicine
  treatment tratamiento maintenance support consulta.* outpatients? testing screening abuse misuse
  addiction.* disorders? rehab.* detox.* .*iatr(?:y|ist|ic|a|[ií]a) .*olog(?:y|ist|[ií]a) .*therap.* .*terap.*`
const SERVICE_WORD = new RegExp(`^(?:${SERVICE_WORDS.split(/\s+/).join('|')})$`, 'iu')

export const namesService = (text: string): boolean =>
  text.split(/[^\p{L}]+/u).some((word) => SERVICE_WORD.test(word))

/**
 * Returns what the display of a person says beside the name, such as "HIV clinic" for "Dr Lee, HIV
 * clinic". The name comes first or after a title, and may have the form "Family, Given".
 */
export function wordsBesideName(display: string): string {
  const parts = display.split(SEPARATOR).map((part) => part.trim())
  const startsWithFamily = /^[^\s,]+,/.test(display) && !namesService(parts[0]!)
  const nameCount = startsWithFamily ? 2 : 1
  const others = parts.flatMap((part, at) => {
    const rest = part.replace(TITLED_NAME, '')
    const mayBeName = at < nameCount || rest !== part
    return mayBeName && !namesService(rest) ? [] : [rest]
  })
  return others.join('\n')
}
