/**
 * Tells ordinary and medical words from words that may be names. The ordinary words are those that
 * FHIR's own code systems write in lower case. Medical terms are known by their Greek and Latin parts,
 * which many European languages share. The lists in this file are model-labelled.
 */
import { readFileSync } from 'node:fs'
import { PLAIN_WORDS, SALTS } from '../../clinical/terminology/drug-forms.ts'
import { DRUG_TABLE } from '../../clinical/terminology/drug-table.ts'
import { TEST_TABLE } from '../../clinical/terminology/test-table.ts'
import { definitionPath } from '../fhir/definition-paths.ts'
import { wordSet, wordsIn } from './words.ts'

const oneOf = (parts: string): string => `(?:${wordsIn(parts).join('|')})`

const ROOTS = oneOf(`
  abdom acet adeno adren akut aden amino angio anti aort arteri arthr bacill bacter benz brachi
  bronch calci carcin cardi cephal cerebr cervic chlor chole chondr chroni cocc coron cortic crani
  cronic cutan cyst cyto derma diabet duoden embol endo entero epider erythr ethyl femor fibr fluor
  fractur fraktur gastr gluc glyc haem hemo hemat hepat hiper hipo hydr hyper hypo immun infarc
  infark infart infec infek insuf inter intra kardi krank laryn leuk lipid lumb lymph mening meta
  micro myco myel myo nephr neur oesoph ophth osteo oxy pancrea pharyn phenyl phosph pleur pneum
  poly pseudo psych pulmon respir retin sacchar scler sulf supra syndrom thora thromb thyr toxi
  trache trans ureter urethr vascul ventric vertebr virus zyst itis osis
`)
const ENDINGS = oneOf(`
  onic enic ogic opic emic oral inal iasis emia emie uria algia pathic tonia cillin
  pathy pathie patia plasia plegia penia pnea rrhea oma tomy
  tomie tomia plasty scopy graphy gram lysis trophy cele ism tion sion cion zione ness ment ity ency
  ance ous ive ical ual ial eal ular ary atory oid itic otic atic ated ized ised able ible ium ius
  aris alis ensis monas ase ate mide ride xide zide tide nide lene zole olol anol erol cin xin atin arin pril sartan
  mine dine zine pine nine caine etine cline sone lone done rone xone zone
  mab nib vir pam lam fen ium yl ung ungen
`)
const MEDICAL_FORM = new RegExp(`${ROOTS}|.{4}${ENDINGS}s?$`)
const INFLECTION = /(?:s|es|d|ed|ing|ly|al)$/
const PREFIX = /^(?:non|un|pre|post|sub|re|peri|para|multi|over|bi)(?=.{4})/

const MORE_WORDS = `
  acne angina ankle aneurysm apnea ascites asthma atrial atrium aureus axilla biliary bowel bursa
  calculus calf candida carotid cataract cava cecum coli colic concussion cornea cramp dementia
  dizzy eczema edema elbow epilepsy escherichia femur fibula fistula flutter gallbladder gangrene
  goiter gout groin hernia herpes humerus ileum ileus iliac insomnia jaundice jejunum klebsiella
  lobe lupus malaise measles mellitus mitral mumps murmur nausea obese palsy patella pectoris pelvis
  polyp reflux rubella salmonella sciatica sepsis shigella sigmoid simplex sinus sore spleen sprain
  stent syncope tendon thigh thumb tibia tonsil tremor ulna varicella varices vena vertigo vulgaris
  wheeze zoster abd abn acq chr dis disp fx hx init inj nec neb nos oint oth sev soln subs susp unsp
  unspec copd chf ckd cad gerd uti mrsa covid sars cov hiv hpv igg igm iga ige dna rna pcr naa
  ser plas serpl bld mcnc scnc csf icu ecg ekg mri cbc wbc rbc hdl ldl unt actuat mcg meq
  adv eff mult uncompl sod succ iso alpha beta gamma apgar entitic blocker relaxant agonist enema
  lotion tincture opium dextrose menthol shampoo tubing bottle probe nucleic flora genus serotype
  chlamydia trachomatis neisseria gonorrhoeae influenzae bordetella pertussis listeria vibrio staph
  rib hip jaw lip toe gum heel shin wrist knee scalp eyelid pelvic subdural dura lumen luminal
  rash itch ache ill sick weak numb stiff swollen swelling bruise blister wart mole lump abscess
  cough vomit faint choke bite sting burn tear strain spasm seizure stroke migraine anxiety panic
  bipolar autism anorexia bulimia schizophrenia malaria dengue syphilis scabies anaphylaxis
  arrhythmia dysphagia dyspepsia emphysema urticaria tinnitus neoplasm malignant benign morbid
  trunk spina bifida myasthenia gravis alopecia areata media externa nervosa vera pedis tinea
  morbus iodide opiate analgesic difficile aeruginosa regime crohn parkinson alzheimer hodgkin
  antepartum postpartum eclampsia ovum ovary uterus placenta ectopic blighted atopic allergic septic
  clavicle scapula sternum sacrum mandible molar impacted rectal rectum nasal ligament meniscus
  inhaler rinse elixir wafer lozenge ringer saline stimulant antagonist binder phos meds shield
  smoker drinker widowed divorced retired peanut shellfish pollen dander mite venom latex mold
  african alaska alaskan american asian caribbean caucasian hawaiian hispanic indian islander latino
  latina pacific european medicare medicaid catholic protestant christian jewish muslim roman
  alabama arizona arkansas california carolina colorado columbia connecticut dakota delaware florida
  hampshire hawaii idaho illinois indiana iowa kansas kentucky louisiana maine maryland
  massachusetts michigan minnesota mississippi missouri montana nebraska nevada ohio oklahoma oregon
  pennsylvania rhode tennessee texas utah virginia vermont wisconsin wyoming york america
  der des die das und oder mit ohne nicht näher bezeichnet sonstige typ links rechts con sin del los
  las por tipo aguda agudo dolor enfermedad especificada avec sans aigu aiguë maladie douleur
`

/** The English names of all countries and languages, found by trying every code of two letters. */
function* placesAndLanguages(): Generator<string> {
  const letters = [...'abcdefghijklmnopqrstuvwxyz']
  for (const type of ['region', 'language'] as const) {
    const names = new Intl.DisplayNames('en', { type, fallback: 'none' })
    for (const first of letters)
      for (const second of letters) yield names.of((first + second).toUpperCase()) ?? ''
  }
}

function readVocabulary(): ReadonlySet<string> {
  const terms = [MORE_WORDS, DRUG_TABLE, TEST_TABLE, SALTS, PLAIN_WORDS, ...placesAndLanguages()]
  const words = new Set(wordSet(terms.join(' ')))
  for (const file of ['valuesets.json', 'v3-codesystems.json'] as const) {
    const json = readFileSync(definitionPath(file), 'latin1')
    for (const [line] of json.matchAll(/"(?:display|definition)" ?: ?"[^"]*"/g))
      for (const word of line.match(/(?<= )[a-z]{3,}(?=[ .,;")])/g) ?? []) words.add(word)
  }
  return words
}

let vocabulary: ReadonlySet<string> | undefined

/**
 * Whether a word has a medical form, or is in the vocabulary with or without a prefix or an ending.
 * `key` comes from `wordKey`. The first call that needs the vocabulary reads it.
 */
export function isKnownWord(key: string): boolean {
  if (MEDICAL_FORM.test(key)) return true
  vocabulary ??= readVocabulary()
  const known = vocabulary
  const stem = key.replace(INFLECTION, '')
  const forms = [
    key,
    key.replace(PREFIX, ''),
    ...(stem.length > 3 ? [stem, `${stem}e`, `${key}s`] : []),
  ]
  return forms.some((form) => known.has(form))
}
