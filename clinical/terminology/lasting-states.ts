/** Model-labelled codes and names of the lasting states and grave events that stand with the problems. */
import type { Topic } from './topics.ts'

/** One state or event. It has one line, however many diagnoses name it. */
export interface State extends Topic {
  /** For how many days after it was last coded it stands. Without it, there is no limit. */
  readonly days?: number
  readonly isEvent?: true
  /** A past operation that holds for life, so "history of" and a Procedure state it too. */
  readonly isOperation?: true
  /** It stands even if it was coded once, long ago, and later visits omit it. */
  readonly isForLife?: true
  /** Once its time has run out, it is a past illness. */
  readonly isRemembered?: true
  /** Diagnoses that name it only vaguely, or in passing as "hypertensive heart disease with heart failure" does. */
  readonly implied?: Topic
  /** Diagnoses that say that it is over, if they are the newer. */
  readonly history?: Topic
  /** The transplant that ends it. */
  readonly curedBy?: State
  /** The later stages, beside which it has no line. */
  readonly yieldsTo?: readonly State[]
  /** Forms that change the treatment and that an ICD category does not tell apart. The line names each. */
  readonly forms?: readonly Topic[]
  /** It stands for many illnesses, each with a line of its own, and only if no other tumour fits. */
  readonly isOtherTumour?: true
}

const EVENT_DAYS = 180
/** The limit for tumours and treatments, which often end without any record of their end. */
const TREATMENT_DAYS = 730

const event = (topic: State): State => ({ ...topic, days: EVENT_DAYS, isEvent: true })
const treatment = (topic: State): State => ({ ...topic, days: TREATMENT_DAYS })
const remembered = (topic: State): State => ({ ...topic, isRemembered: true })
const lastingEvent = (topic: State): State => remembered(event(topic))
const forLife = (topic: State): State => ({ ...topic, isForLife: true })

const transplant = (organ: string, codes: Topic): State => ({
  ...codes,
  isOperation: true,
  isForLife: true,
  names: `(${organ})( (and )?(kidney|pancreas|liver|lung))? (transplant[a-z]*|allograft|recipient),
    (tran?splant[a-z]*|allotransplantation)( of| de)?( left| right| both)? (${organ}),
    (${organ}) replaced by transplant`,
  unless: 'valve, cornea[a-z]*, harvest[a-z]*, preparation',
  implied: { icd10: 'T86, Z482', icd9: '9968' },
})

const MALIGNANT = 'cancer|ca|[a-z]*carcinoma|malignancy|malignant (neoplas[a-z]+|tumou?r)'
const NOT_A_TUMOUR =
  'in situ, benign, pre ?cancerous, antigen, marker, gene, phobia, hereditary, intraepithelial'

/** A tumour's topic, from its codes and those of its history. */
const tumour = (topic: State, icd10: string, icd9: string): State => ({
  unless: NOT_A_TUMOUR,
  ...remembered(treatment(topic)),
  history: { icd10, icd9 },
})
const cancerOf = (site: string): string =>
  `(${site})( [a-z]+){0,2} (${MALIGNANT}), (?<!secondary )(${MALIGNANT}) (of|de)( [a-z]+){0,5} (${site})`

const KIDNEY_TRANSPLANT = transplant('kidney|renal|rinon', {
  snomed: '161665007, 737295003, 70536003',
  icd10: 'Z940, T861, Z4822',
  icd9: 'V420, 99681',
  pcs: '0TY',
})
const LIVER_TRANSPLANT = transplant('liver|hepatic|hepatico|higado', {
  snomed: '161671001, 737297006, 18027006',
  icd10: 'Z944, T864, Z4823',
  icd9: 'V427, 99682',
  pcs: '0FY0',
})
const HEART_TRANSPLANT = transplant('heart|cardiac|cardiaco', {
  snomed: '161666008, 739024006, 32413006',
  icd10: 'Z94[13], T86[23], Z4821',
  icd9: 'V421, 99683',
  pcs: '02YA',
})
const LUNG_TRANSPLANT = transplant('lungs?|pulmonar', {
  snomed: '161672008, 737296002, 88039007',
  icd10: 'Z94[23], T863, T8681, Z4824',
  icd9: 'V426, 99684',
  pcs: '0BY',
})
const DIALYSIS: State = {
  snomed: '105502003, 236435004, 429075005',
  icd10: 'Z992, Z49[123], Z9115',
  icd9: 'V451, V56[0238]',
  names: `(dependence on|dependent on|on|requiring|chronic|maintenance|en)( [a-z]+)? [a-z]*dial[yi]sis,
    [a-z]*dialysis (status|dependen[a-z]+|patient), ^(renal |peritoneal )?[a-z]*dial[yi]s(is|e)$,
    esrd on (hd|pd), dialysepflicht[a-z]*`,
  unless: '(not|no longer)( yet)? (on|requiring), pre dialysis, predialysis, acute, aki, temporary',
  implied: { icd10: 'Z49, Z9115', icd9: 'V4512, V56' },
  curedBy: KIDNEY_TRANSPLANT,
}
const KIDNEY_FAILURE: State = {
  snomed: '46177005, 433146000, 236435004',
  icd10: 'N18[056], I120, I1311, I132',
  icd9: '585[56], 403.1, 404.[23]',
  names: `end stage (renal|kidney), es[rk]d, (kidney disease|ckd)( stage)? (5|v),
    stage (5|v) (chronic kidney|ckd), (renal( cronica)?) terminal, terminale niereninsuffizienz`,
  unless: 'stage (1|i) through',
  implied: { icd10: 'I1', icd9: '40' },
  curedBy: KIDNEY_TRANSPLANT,
}
const CIRRHOSIS: State = {
  snomed: '19943007, 420054005',
  icd10: 'K703, K717, K721, K74[46]',
  icd9: '571[25]',
  names: '[cz]irrh?os(is|e), end stage liver, chronic (liver|hepatic) failure',
  unless: 'primary biliary, (non|pre) cirrho[a-z]+',
  forms: [{ icd10: 'K7031', names: 'with ascites' }],
  curedBy: LIVER_TRANSPLANT,
}
const HEART_FAILURE: State = {
  snomed: '84114007, 42343007, 88805009, 48447003, 441481004, 441530006',
  icd10: 'I50, I110, I13[02], I0981',
  icd9: '428, 402.1, 404.[13], 39891',
  names: `(heart|cardiac|ventricular) failure, chf, hf[rp]ef, insuficiencia cardiaca,
    herzinsuffizienz`,
  implied: { icd10: 'I1', icd9: '40' },
  curedBy: HEART_TRANSPLANT,
  forms: [
    { icd10: 'I50[24]', icd9: '428[24]', names: 'systolic, hfref' },
    { icd10: 'I50[34]', icd9: '428[34]', names: 'diastolic, hfpef' },
  ],
}
/** An infection with a resistant organism, its carriage, or a history of either. */
export const RESISTANT_ORGANISM = forLife({
  icd10: 'Z16, Z22322, Z2235, Z8614, A4102, A4902, B9562, J15212',
  icd9: 'V09, V0254, V1204, 03812, 04112, 48242',
  names: `mrsa, vre, esbl, (methicillin|vancomycin|carbapenem|multi ?drug) resistant`,
  forms: [
    { names: 'mrsa, methicillin' },
    { icd10: 'Z162[12]', names: 'vre, vancomycin' },
    { icd10: 'Z1612', names: 'esbl' },
    { icd10: 'Z1613, Z2235', names: 'carbapenem' },
  ],
})

export const TUMOURS: readonly State[] = [
  treatment({
    isRemembered: true,
    snomed: '128462008, 94222008, 94225005, 94381002, 94391008',
    icd10: 'C7[789B], C800',
    icd9: '19[678], 1990',
    names: 'secondary malignant, metasta(sis|ses|tic), carcinomatosis',
    unless: 'non metastatic, calcification, infection, abscess',
    forms: [
      { icd10: 'C793', icd9: '1983', names: 'brain' },
      { icd10: 'C787', icd9: '1977', names: 'liver' },
      { icd10: 'C795', icd9: '1985', names: 'bone' },
      { icd10: 'C780', icd9: '1970', names: 'lung' },
    ],
  }),
  tumour(
    {
      snomed: '93143009, 91861009, 91857003, 92814006, 92818009',
      icd10: 'C9[1-35], C94[0-38]',
      icd9: '20[4-8]',
      names: 'leu[ck]a?emi[ae], cll, cml, aml',
      forms: [{ names: 'lymph[a-z]+, cll' }, { names: 'myel[a-z]+, [ac]ml' }],
    },
    'Z856, C9[1-5].1',
    'V106, 20[4-8].1',
  ),
  tumour(
    {
      snomed: '118600007, 118601006, 118599009',
      icd10: 'C8[1-8]',
      icd9: '20[0-2]',
      names: 'l[iy](mph|nf)oma?, hodgkins?',
    },
    'Z857',
    'V107',
  ),
  tumour({ snomed: '109989006', icd10: 'C90', icd9: '203', names: 'm[iy]eloma' }, 'C90.1', '203.1'),
  tumour(
    {
      snomed: '363358000, 93880001, 254637007, 254632001',
      icd10: 'C3[34]',
      icd9: '162',
      names: cancerOf('lung|bronchus|pulmon'),
    },
    'Z851',
    'V101',
  ),
  tumour(
    { snomed: '254837009', icd10: 'C50', icd9: '17[45]', names: cancerOf('breast|mama') },
    'Z853',
    'V103',
  ),
  tumour(
    {
      snomed: '363406005, 363351006, 93761005',
      icd10: 'C1[89], C2[01]',
      icd9: '15[34]',
      names: cancerOf('colon|colorectal|rectum|rectal|large intestine'),
    },
    'Z850[34]',
    'V100[56]',
  ),
  tumour(
    { snomed: '399068003', icd10: 'C61', icd9: '185', names: cancerOf('prostat(e|a|ic)') },
    'Z8546',
    'V1046',
  ),
  ...[
    // The site, its codes in ICD-10 and ICD-9, and those of its history.
    ['tongue|mouth|[a-z]*pharynx|tonsil', 'C0, C1[0-4]', '14', 'Z8581', 'V100[12]'],
    ['o?esophag(us|eal)', 'C15', '150', 'Z8501', 'V1003'],
    ['stomach|gastric', 'C16', '151', 'Z8502', 'V1004'],
    ['liver|hepatocellular|bile ducts?|gallbladder', 'C2[2-4]', '15[56]', 'Z8505', 'V1007'],
    ['pancrea(s|tic)', 'C25', '157', 'Z8507', 'V1009'],
    ['laryn(x|geal)', 'C32', '161', 'Z8521', 'V1021'],
    ['cervix', 'C53', '180', 'Z8541', 'V1041'],
    ['uter(us|ine)|endometri(um|al)', 'C5[45]', '179, 182', 'Z8542', 'V1042'],
    ['ovar(y|ian)', 'C56', '183', 'Z8543', 'V1043'],
    ['testi(s|cle|cular)', 'C62', '186', 'Z8547', 'V1047'],
    ['kidney|renal', 'C6[45]', '189[01]', 'Z855[23]', 'V105[23]'],
    ['bladder', 'C67', '188', 'Z8551', 'V1051'],
    ['brain', 'C71', '191', 'Z85841', 'V1085'],
    ['small intestine|duodenum', 'C17', '152', 'Z8506', 'V1009'],
    ['thymus', 'C37', '1640', 'Z8523', 'V1029'],
    ['bone', 'C4[01]', '170', 'Z85830', 'V1081'],
    ['soft tissue', 'C49', '171', 'Z85831', 'V1089'],
    ['eye', 'C69', '190', 'Z85840', 'V1084'],
    ['thyroid', 'C73', '193', 'Z85850', 'V1087'],
  ].map(([site, icd10, icd9, history10, history9]) =>
    tumour({ icd10: icd10!, icd9: icd9!, names: cancerOf(site!) }, history10!, history9!),
  ),
  tumour(
    { snomed: '372244006, 93655004', icd10: 'C43', icd9: '172', names: 'melanoma' },
    'Z85820',
    'V1082',
  ),
]
const OTHER_TUMOUR: State = {
  ...treatment({
    snomed: '363346000',
    icd10: 'C(?!44|946)[0-9]',
    icd9: '1(?!73)[4-9][0-9], 209[0-3]',
    names:
      'cancer, [a-z]*(carcinoma|sarcoma|blastoma), malignant (neoplas[a-z]+|tumou?r), mesothelioma',
    unless: `${NOT_A_TUMOUR}, skin, basal cell, pain, fatigue`,
  }),
  isOtherTumour: true,
  isRemembered: true,
}

/** The gravest come first, which is the order of the problems. */
export const STATES: readonly State[] = [
  lastingEvent({
    snomed: '410429000, 71908006',
    icd10: 'I46, I4901',
    icd9: '4275, 42741',
    names: 'cardi(ac|opulmonary|orespiratory) arrest, ventricular fibrillation, paro cardiaco',
  }),
  DIALYSIS,
  KIDNEY_FAILURE,
  HEART_TRANSPLANT,
  LUNG_TRANSPLANT,
  LIVER_TRANSPLANT,
  KIDNEY_TRANSPLANT,
  transplant('bone marrow|stem cells?', {
    snomed: '23719005',
    icd10: 'Z948[14], T86[05]',
    icd9: 'V428[12], 9968[58]',
  }),
  transplant('pancreas|intestine|small bowel', {
    icd10: 'Z948[23]',
    icd9: 'V428[34]',
    pcs: '0FYG',
  }),
  lastingEvent({
    snomed: '274100004, 21454007, 1386000, 35486000',
    icd10: 'I6[01], I62(?!03), S06(?:3[4-8]|[4-6])(?!.*[DS]$)',
    icd9: '43[0-2], 85[23]',
    names: `([a-z]*cerebral|intracranial|subarachnoid|subdural|e(pi|xtra)dural) (ha?emorrhage|ha?ematoma|bleed(ing)?)`,
    unless: 'spinal',
    forms: [
      { names: 'subdural' },
      { names: 'subarachnoid' },
      { names: 'e(pi|xtra)dural' },
      { icd10: 'I61, S063', icd9: '431, 853', names: '(intra)?cerebral' },
    ],
  }),
  lastingEvent({
    snomed: '230690007, 422504002, 432504007',
    icd10: 'I6[34]',
    icd9: '43[34].1, 436, 99702',
    names: 'stroke, cerebral infarct(ion)?, cerebrovascular accident, cva, ictus, schlaganfall',
    unless: 'heat, sun, volume, like, mimic, alert, code stroke',
  }),
  lastingEvent({
    snomed: '22298006, 57054005, 401303003, 401314000',
    icd10: 'I2[12]',
    icd9: '410(?!.2)',
    names: `(myocardial|subendocardial) infarct(ion)?, n?stemi, heart attack, acute mi,
      infarto( agudo)? del? miocardio, (herz|myokard)infarkt`,
  }),
  lastingEvent({
    snomed: '59282003, 706870000',
    icd10: 'I26',
    icd9: '4151',
    names: 'pulmonary (thrombo)?embol(ism|us|i), embolia pulmonar, lungenembolie',
  }),
  lastingEvent({
    snomed: '308546005',
    icd10: 'I71[01358]',
    icd9: '441[01356]',
    names: 'aortic dissection, dissection of( [a-z]+)? aorta, ruptured( [a-z]+){0,2} aneurysm',
  }),
  event({
    snomed: '91302008, 76571007, 10001005',
    icd10: 'A4[01], A021, A327, B377, R652, R572',
    icd9: '038, 9959[12], 78552',
    names: '(uro)?sepsis, septica?emia, septic shock',
    implied: { icd10: 'A419', icd9: '0389' },
    forms: [{ icd10: 'R6521', icd9: '78552', names: 'septic shock' }],
  }),
  event({
    snomed: '74474003, 37372002, 87763006, 17709002',
    icd10: 'K92[02], K2[5-8][0246], I850$, I85.1, K57.[13], K661',
    icd9: '578[09], 53[1-4][0246], 4560, 45620, 562[01][23], 56881',
    names: `(gastrointestinal|gi|variceal|retroperitoneal) (ha?emorrhage|bleed(ing)?), ha?ematemesis,
      (ulcer|varices) with (ha?emorrhage|bleeding), bleeding( [a-z]+)? (ulcer|varices),
      ha?emorrhagic shock, hemorragia digestiva`,
    implied: { icd10: 'K92', icd9: '578' },
    forms: [{ names: 'ulcer' }, { names: 'varices, variceal' }, { names: 'retroperitoneal' }],
  }),
  CIRRHOSIS,
  HEART_FAILURE,
  ...TUMOURS,
  OTHER_TUMOUR,
  treatment({
    snomed: '711150003',
    icd10: 'Z7901, Z921$',
    icd9: 'V5861',
    names: `(long term|chronic|current|on)( [a-z]+){0,3} (anticoagula[a-z]+|warfarin), anticoagulated,
      anticoagulacion cronica`,
    unless: 'not on, lupus',
  }),
  forLife({
    snomed: '90935002, 28293008, 41788008, 128105004',
    icd10: 'D6[67], D68[0-2], D68311, D691',
    icd9: '286[0-4], 28652, 2871',
    names: 'ha?emo(ph|f)ili[ae], willebrands?, factor (v?i+|i?x|xi+|v) deficiency',
  }),
  forLife({
    snomed: '386584007, 373662000, 363732003',
    icd10: 'E27[1-3], E274[09]?$, E896',
    icd9: '2554',
    names: `adren(al|ocortical) (insufficiency|crisis), addisons disease, addisonian,
      glucocorticoid deficiency, insuficiencia suprarrenal`,
  }),
  {
    snomed: '73211009, 44054006, 46635009, 313436004, 420422005, 127013003, 4855003',
    icd10: 'E0[89], E1[0-4]',
    icd9: '249, 250',
    names: 'diabet(es|ic), n?iddm, t[12]dm, dm ?(type )?([12]|ii?)',
    unless: `gesta[ct]ional, pre ?diabet[a-z]+, non ?diabetic, borderline, insipid(us|a), mother,
      maternal, diabetic diet, diabetes mellitus during pregnancy`,
    isForLife: true,
    forms: [
      { snomed: '46635009', icd10: 'E10', icd9: '250.[13]', names: 'type (1|i), t1dm' },
      // ICD-9 has one code for type 2 and for an unspecified type.
      { snomed: '44054006', icd10: 'E11', icd9: '250.[02]', names: 'type (2|ii), t2dm' },
      { icd10: 'E..1', icd9: '2501', names: 'ketoacidosis' },
      { icd10: 'E..0', icd9: '2502', names: 'hyperosmolar[a-z]*' },
      { icd10: 'E..52', names: 'with gangrene' },
    ],
  },
  forLife({
    snomed: '84757009, 128613002',
    icd10: 'G40',
    icd9: '345(?![23])',
    names: 'epileps(y|ia|ie), seizure disorder',
    unless: 'non ?epileptic, psychogenic, febrile',
  }),
  forLife({
    snomed: '86406008, 62479008, 165816005',
    icd10: 'B2[0-4], Z21',
    icd9: '042, V08',
    names: `^hiv$, ^aids$, ^vih$, (hiv|immunodeficiency virus) (infection|disease|positive),
      acquired immun[a-z ]*deficiency syndrome`,
  }),
  {
    days: EVENT_DAYS,
    icd10: 'Z991, Z930',
    icd9: 'V461, V440',
    names: 'dependence on (respirator|ventilator), ventilator dependen[a-z]+, tracheostomy status',
    forms: [{ names: 'tracheostomy' }, { names: 'respirator, ventilator' }],
  },
  forLife({
    snomed: '127040003, 417357006',
    icd10: 'D57(?!3)',
    icd9: '2826, 2824[12]',
    names: 'sickle cell, sickling disorder',
    unless: 'trait',
  }),
  forLife({ snomed: '91637004', icd10: 'G700', icd9: '3580', names: 'myasthenia gravis' }),
  forLife({
    snomed: '86044005, 73297009',
    icd10: 'G122, G710',
    icd9: '3352, 359[01]',
    names: 'amyotrophic lateral, motor neurone? disease, muscular dystrophy',
  }),
  {
    snomed: '50582007, 60389000, 11538006, 128188000',
    icd10: 'G8[0-2], I69.5',
    icd9: '34[23], 344[01], 4382',
    names: '(hemi|para|tetra|quadri)plegia, hemiparesis, cerebral palsy',
    unless: 'migraine, transient, todds?, functional',
  },
  {
    snomed: '52448006, 26929004, 429998004',
    icd10: 'F0[0-3], G30, G310, G3183',
    icd9: '290[0-4], 294[12], 331[01], 33182',
    names: 'demen[ct]ia, demenz, alzheimers?',
  },
  event({
    snomed: '420422005',
    icd10: 'E(0[89]|1[0-4])[01]',
    icd9: '250[1-3]',
    names: 'diabetic ketoacidosis, diabetes( [a-z]+)? with ketoacidosis, dka',
  }),
  event({
    snomed: '65710008, 67782005',
    icd10: 'J96[029], J80',
    icd9: '5188[14], 5185[13]',
    names: 'acute( [a-z]+){0,3} respiratory failure, acute respiratory distress syndrome, ards',
  }),
  event({
    icd10: 'R57[01], T794, T811(?!.*[DS]$)',
    icd9: '78551, 9584, 9980',
    names: '(cardiogenic|hypovola?emic|traumatic) shock',
  }),
  event({ icd10: 'G931', icd9: '3481', names: '(anoxic|hypoxic) brain (damage|injury)' }),
  event({
    icd10: 'I44[12]',
    icd9: '4260, 42612',
    names: '(complete|third degree) (heart|av|atrioventricular) block',
  }),
  event({ icd10: 'I472', icd9: '4271', names: 'ventricular tachycardia' }),
  lastingEvent({
    icd10: 'K55[09]',
    icd9: '557[09]',
    names: 'acute mesenteric ischa?emia, (bowel|intestinal) infarction',
  }),
  event({ icd10: 'I74', icd9: '444', names: 'arterial embol(ism|us), acute limb ischa?emia' }),
  event({ icd10: 'I314', icd9: '4233', names: '(cardiac|pericardial) tamponade' }),
  event({
    icd10: 'K72[09], K704, K767, K7682',
    icd9: '570, 572[24]',
    names: 'acute (liver|hepatic) failure, hepatic encephalopathy, hepatorenal syndrome',
    forms: [{ names: 'encephalopathy, with coma' }, { names: 'hepatorenal' }],
  }),
  event({ snomed: '230456007', icd10: 'G41', icd9: '345[23]', names: 'status epilepticus' }),
  event({
    icd10: 'I33, G0[06]',
    icd9: '421, 32[04]',
    names: '(infective|bacterial) (endocarditis|meningitis), (brain|intracranial) abscess',
  }),
  event({
    snomed: '128053003',
    icd10: 'I80[12], I824, I8262',
    icd9: '4534, 45382',
    names: 'deep (vein|venous) thrombosis, dvt',
    unless: 'chronic',
  }),
  event({
    icd10: 'G93[56], G91[01]',
    icd9: '348[45], 331[34]',
    names: 'cerebral o?edema, brain herniation, compression of brain, obstructive hydrocephalus',
  }),
  event({
    icd10: '(?:S12|S220|S320|S[123]4[01])(?!.*[DS]$)',
    icd9: '805[0-5], 806, 952',
    names: 'spinal cord (injury|compression), (spinal|vertebral|cervical spine) fracture',
  }),
  event({
    icd10: 'K65[0-289], K631, K681, K750, K830, K2[5-8][1256]',
    icd9: '567[0-39], 56983, 5720, 5761, 53[1-4][1256]',
    names: `peritonitis, cholangitis, (peritoneal|abdominal|liver|hepatic) abscess,
      (bowel|intestinal) perforation, perforated( [a-z]+)? (ulcer|bowel|viscus)`,
    unless: 'sclerosing, primary biliary',
  }),
  event({
    icd10: 'K632, K316',
    icd9: '56981, 5374',
    names: '(enterocutaneous|intestinal) fistula',
  }),
  event({ icd10: 'K85', icd9: '5770', names: 'acute pancreatitis' }),
  event({
    icd10: 'I96, M726, A480, I70[2-7]6',
    icd9: '7854, 72886, 0400, 44024',
    names: '(?<!without )gangrene, necroti[sz]ing fasciitis',
  }),
  // A bypass of the heart or a leg, an amputation, and the removal of a lung, the stomach or bowel.
  event({ pcs: '0[24]1, 0[XY]6, 0BT[C-M], 0DT[6-9ABE-HK-NP]', isOperation: true }),
  event({
    icd10: '(?:T81[34]|T82[67]|T84[5-7]|T857)(?!.*S$)',
    icd9: '998[35], 9966',
    names: 'wound dehiscence, (surgical site|post ?operative( wound)?) infection',
    forms: [{ names: 'infection' }],
  }),
  event({
    icd10: 'J86, J93, J95811, S27[0-2](?!.*[DS]$)',
    icd9: '510, 512, 860',
    names: '(ha?emo|pneumo)thorax, empyema',
  }),
  event({ icd10: 'N170', icd9: '5845', names: 'acute tubular necrosis' }),
  event({
    icd10: 'D70, D61[1-9], Z511',
    icd9: '2880, 284[189], V581',
    names: 'neutropenia, agranulocytosis, pancytopenia, aplastic ana?emia, on chemotherapy',
  }),
  lastingEvent({ icd10: 'T782, T805, J9584', icd9: '9950, 9994, 5187' }),
  event({
    icd10: 'T1491, R45851, X7[1-9], X8[0-3], T(3[6-9]|[45].|6[0-5])..2A',
    icd9: 'E95[0-8], V6284',
    names: 'suicide attempt, attempted suicide, suicidal ideation',
  }),
  event({ icd10: 'Z515', icd9: 'V667', names: 'palliative care, hospice care' }),
  RESISTANT_ORGANISM,
  {
    icd10: 'K766, I85, K7681',
    icd9: '5723, 456[0-2], 5735',
    names: 'portal hypertension, o?esophageal varices',
    forms: [{ icd10: 'I85.1', icd9: '4560, 45620', names: 'with bleeding, ^bleeding' }],
    curedBy: LIVER_TRANSPLANT,
  },
  event({ icd10: 'R18, K7011, K7151', icd9: '7895', names: 'ascites' }),
  {
    snomed: '49436004, 282825002, 426749004, 5370000',
    icd10: 'I48',
    icd9: '4273',
    names: 'atrial (fibrillation|flutter), a ?fib, fibrilacion auricular, vorhofflimmern',
    curedBy: HEART_TRANSPLANT,
  },
  {
    snomed: '53741008, 414545008, 413838009',
    icd10: 'I25(?![2-5])',
    icd9: '414[02-9]',
    names: `coronary (artery disease|heart disease|a[a-z]+sclerosis), cad, (?<!acute )ischa?emic heart disease,
      atherosclerotic heart disease, cardiopatia isquemica, koronare herzkrankheit`,
    implied: { icd10: 'I25[6-8]', icd9: '414[2-8]' },
    curedBy: HEART_TRANSPLANT,
  },
  {
    snomed: '709044004, 431855005, 431856006, 433144002, 431857002',
    icd10: 'N18(?![056]), I129, I130, I1310',
    icd9: '585(?![56]), 403.0, 404.[01]',
    names: `chronic (kidney|renal) (disease|failure|insufficiency), ckd,
      (enfermedad|insuficiencia) renal cronica`,
    implied: { icd10: 'I1', icd9: '40' },
    curedBy: KIDNEY_TRANSPLANT,
    yieldsTo: [DIALYSIS, KIDNEY_FAILURE],
    forms: [
      { icd10: 'N184', icd9: '5854', names: '(disease|ckd) stage (4|iv)' },
      { icd10: 'N183', icd9: '5853', names: '(disease|ckd) stage (3[ab]?|iii)' },
    ],
  },
  {
    icd10: 'I70[2-7], I739',
    icd9: '440[23], 4439',
    names: 'peripheral (arter(y|ial)|vascular)( occlusive)? disease',
  },
  {
    snomed: '13645005, 87433001, 185086009, 195951007',
    icd10: 'J4[34]',
    icd9: '4912, 492, 4932, 496',
    names:
      'chronic obstructive (pulmonary|lung|airways?|bronchitis), copd, epoc, emphysema(tous bronchitis)?',
    unless: 'subcutaneous, surgical, interstitial, mediastinal, compensatory',
    curedBy: LUNG_TRANSPLANT,
  },
  treatment({
    icd10: 'Z9981, J961',
    icd9: 'V462, 51883',
    names: 'dependence on( [a-z]+)? oxygen, home oxygen, chronic respiratory failure',
  }),
  forLife({ snomed: '190905008', icd10: 'E84', icd9: '2770', names: 'cystic fibrosis' }),
  {
    snomed: '700250006',
    icd10: 'J841',
    icd9: '515, 5163',
    names: 'pulmonary fibrosis',
    curedBy: LUNG_TRANSPLANT,
  },
  {
    snomed: '70995007',
    icd10: 'I27[02]',
    icd9: '4160',
    names: 'pulmonary( arterial)? hypertension',
    unless: 'newborn',
  },
  {
    snomed: '85898001, 399020009, 233873004',
    icd10: 'I42, I255',
    icd9: '425',
    names: 'cardiomyopathy',
    unless: 'takotsubo, stress',
    forms: [
      { names: 'hypertrophic' },
      { names: 'dilated' },
      { names: '(?<!non )ischa?emic' },
      { names: 'drugs?, alcoholic' },
    ],
    curedBy: HEART_TRANSPLANT,
  },
  treatment({
    snomed: '60573004',
    icd10: 'I35[02], I06[02]',
    names: 'aortic( valve)? stenosis',
  }),
  treatment({
    snomed: '233985008',
    icd10: 'I71[2469]',
    icd9: '441[2479]',
    names: 'aortic aneurysm',
  }),
  forLife({ snomed: '9651007', icd10: 'I4581', icd9: '42682', names: 'long qt syndrome, brugada' }),
  {
    snomed: '109995007',
    icd10: 'D4[56], D47[134], C946',
    icd9: '2384, 2387[1-6]',
    names: `myelodysplas[a-z]+, myeloproliferative, myelofibrosis, polycytha?emia vera,
      essential thrombocytha?emia`,
  },
  forLife({
    snomed: '234467004, 26843008, 307091009',
    icd10: 'D68[56]',
    icd9: '28981',
    names: 'thrombophilia, antiphospholipid syndrome, factor v leiden, protein [cs] deficiency',
  }),
  forLife({
    snomed: '707147002',
    icd10: 'Z9081, Q8901, D730',
    names: 'asplenia, absence of spleen',
  }),
  ...[
    // An absent organ, and its codes in ICD-10 and ICD-9.
    ['kidney', 'Z905, Q60[0-2]', 'V4573'],
    ['lung', 'Z902', 'V4576'],
    ['larynx', 'Z9002', ''],
    ['pancreas', 'Z9041', 'V881'],
    ['stomach', 'Z903', 'V4575'],
    ['intestine|colon', 'Z9049', 'V4572'],
    ['bladder', 'Z906', 'V4574'],
    ['leg|arm', 'Z89[256]', 'V496[5-7], V497[5-7]'],
  ].map(([organ, icd10, icd9]) =>
    forLife({
      icd10: icd10!,
      ...(icd9 && { icd9 }),
      names: `(absence of|absent)( left| right)? (${organ})`,
    }),
  ),
  forLife({ icd10: 'Z9884', icd9: 'V4586', names: '(bariatric surgery|gastric bypass) status' }),
  treatment({
    icd10: 'Z93[1-6]',
    icd9: 'V44[1-6]',
    names: '(gastr|ile|col|ur)ostomy (status|in place)',
  }),
  {
    icd10: 'F102(?!1), F10[19]3',
    icd9: '303(?!.3), 2910, 29181',
    names: 'alcohol (dependence|withdrawal), alcoholism, delirium tremens',
    forms: [{ icd9: '2910', names: 'withdrawal, delirium' }],
  },
  { icd10: 'F112(?!1)', icd9: '304[07](?!3)', names: '(opioid|opiate|heroin) dependence' },
  {
    icd10: 'D8[0-3]',
    icd9: '279[0-2]',
    names: '(combined|variable|primary) immunodeficiency, [a-z]*(a|hypo)gammaglobulina?emia',
  },
  treatment({
    icd10: 'Z7952, Z796[02], D8482',
    icd9: 'V5865',
    names: 'long term( [a-z]+){0,3} (systemic steroids?|immunosuppress[a-z]+)',
  }),
  {
    snomed: '195967001, 233678006',
    icd10: 'J45',
    icd9: '493(?!2)',
    names: 'asth?ma',
    unless: 'cardiac',
  },
  { snomed: '49049000', icd10: 'G20', icd9: '3320', names: 'parkinsons? disease' },
  { snomed: '24700007', icd10: 'G35', icd9: '340', names: 'multiple sclerosis' },
  {
    snomed: '58214004, 68890003',
    icd10: 'F2[05]',
    icd9: '295(?!4)',
    names: 'schizophrenia(?! like), schizoaffective, esquizofrenia',
  },
  {
    snomed: '13746004',
    icd10: 'F31',
    icd9: '296[014-7], 2968[09]',
    names: 'bipolar( i+)?( affective)? disorder',
  },
  { snomed: '55464009', icd10: 'M32', icd9: '7100', names: 'systemic lupus' },
  { snomed: '69896004', icd10: 'M0[56](?!4)', icd9: '714[0-2]', names: 'rheumatoid arthritis' },
  {
    snomed: '34000006, 64766004',
    icd10: 'K5[01](?!4)',
    icd9: '55[56]',
    names: 'crohns?, ulcerative colitis',
  },
  {
    snomed: '61977001',
    icd10: 'B18[01]',
    icd9: '070[23][23]',
    names: 'chronic( viral)? hepatitis b, chronic type b viral hepatitis',
  },
  treatment({
    snomed: '128302006',
    icd10: 'B182',
    icd9: '070[45]4',
    names: 'chronic( viral)? hepatitis c',
  }),
]
