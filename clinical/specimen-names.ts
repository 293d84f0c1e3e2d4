/** Reads the specimen, site and side from a name, such as an order's. The lists are model-labelled. */
import { foldedWords } from './values.ts'

/** Maps each word to the first of those that slashes join it with. */
const synonyms = (list: string): ReadonlyMap<string, string> =>
  new Map(
    list.split(/\s+/).flatMap((each) => {
      const words = each.split('/')
      return words.map((word) => [word, words[0]!] as const)
    }),
  )

/** The specimens other than blood in which a laboratory also runs its tests of blood. */
const FLUIDS = synonyms(`csf/cerebrospinal/lcr/liquor urine/urinary/urinalysis/ua/orina
  pleural/thoracentesis peritoneal/ascites/ascitic/paracentesis synovial/joint/arthrocentesis
  pericardial amniotic dialysate/effluent drain/drainage stool/fecal/faecal/feces/faeces sputum cord
  bal/lavage/bronchoalveolar marrow saliva/salivary sweat semen/seminal vitreous cyst abscess`)
/** Organs after which panels of blood tests are named, such as the liver, are left out. */
const SITES = synonyms(`left/lt/izquierda/izquierdo right/rt/derecha/derecho upper lower breast/mama
  skin/cutaneous/piel wound ulcer lesion vesicle tissue nares/nasal/nose/nare nasopharyngeal/np/nasopharynx
  throat/pharyngeal/pharynx/oropharyngeal oral/mouth eye/ocular/conjunctival/corneal ear rectal/rectum/anal
  genital vaginal/vagina cervical/cervix/endocervical urethral/urethra tracheal/endotracheal bronchial
  lung node axilla/axillary groin catheter gastric/stomach colon hip knee shoulder elbow wrist ankle
  spine/lumbar femur/femoral arm/forearm leg hand foot`)
const BLOOD = /\b(?:blood(?!\s+(?:count|cell|gas|smear|film|type|group))|serum|plasma)\b/i

const wordsIn = (name: string, known: ReadonlyMap<string, string>): string[] =>
  foldedWords(name).flatMap((word) => known.get(word) ?? [])

/** Lists the specimens other than blood that a name states. "Fluid" counts only if it says no more. */
export function fluidsIn(name: string): string[] {
  const fluids = wordsIn(name.replace(/spinal fluid/i, 'CSF'), FLUIDS)
  const isSomeFluid = /(?<!\b(?:iv|intravenous) )\bfluid\b(?! (?:balance|status|and|&))/i.test(name)
  return fluids.length === 0 && isSomeFluid ? ['fluid'] : fluids
}

export const sitesIn = (name: string): string[] => wordsIn(name, SITES)

export const namesBlood = (name: string): boolean => BLOOD.test(name)
