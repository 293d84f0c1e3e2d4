/** Model-labelled codes and names of the states and illnesses that an emergency must know of. */
import type { Topic } from './topics.ts'

/** Words that mention an illness or a procedure without saying that the patient has had it. */
export const MENTION: Topic = {
  names: `family (history|hx), fhx?, antecedentes? familiar(es)?, screening, counsell?ing, education,
    referral, awaiting, candidate, evaluation, consultation, fear of, ^no (history|evidence),
    ^(on )?waiting list, ^considering, ^discuss(ion (about|of))?, ^pre ?op(erative)? [a-z]+ for`,
}

export const ALLERGY: Topic = {
  snomed: `91936005, 91935009, 91934008, 91930004, 300916003, 300913006, 294505008, 293586001,
    416098002, 414285001, 419199007, 417532002, 424213003, 59037007`,
  icd10: 'Z88, Z910, T780, T886',
  icd9: 'V14, V150, 9956, 99527',
  names: `allerg(y|ies), allergic( reaction)? to, [a-z]*allergie, alergias?, alergic[oa] a, nkd?a,
    (hypersensitivity|intolerance) to,
    (drug|penicillin|aspirin|latex|nsaid|contrast( media)?) ((hyper)?sensitivity|anaphylaxis),
    adverse (drug )?reaction (to|caused by), adverse reaction$, alpha gal syndrome,
    (drug|medication|statin|aspirin|nsaid|inhibitor|metformin|codeine|opioid) intolerance,
    anaphyla(xis|ctic [a-z]+) (due to|caused by|to|after|from)`,
  unless: `^(allergic )?(rhinitis|rinitis|conjunctivitis|asthma), seasonal, hay fever,
    allergy (skin )?(test|testing|shots?), to (cold|heat|exercise|light), ^not allergic,
    ^(seen in )?allergy clinic, allergy de ?label+ed$, ^no adverse`,
}

export const FULL_CODE: Topic = {
  snomed: '304252001',
  names: `full (code|resuscitation), ^full$, ^(yes )?(for|attempt) (cardiopulmonary )?(resuscitation|cpr)`,
}
export const LIMITED_CODE: Topic = {
  snomed: '304253006',
  icd10: 'Z66',
  icd9: 'V4986',
  names: `dnr, dnar, dni, dnacpr, dnrcc, no cpr, (limited|partial) code, allow natural death,
    (do not|not for|no)( attempt(ed)?)?( cardiopulmonary)? (resus|resuscitat(e|ion)|cpr), do not intubate,
    cpr (attempts )?not recommended,
    comfort (measures|care) only, no (reanimar|reanimacion|resucitar), keine reanimation,
    nicht reanimieren, niet reanimeren, ne pas reanimer, nao reanimar`,
  unless:
    '^discuss(ion (about|of))? dn[a-z]+( with [a-z]+)?$, ^dn[a-z]+ discussion$, ^family history, no cpr (given|performed)',
}
/** Names of a directive that do not say what was decided. The record's value says that. */
export const DIRECTIVE: Topic = {
  snomed: '304251008',
  loinc: '75320-2, 75278-2, 42348-3, 81329-5',
  names: `(code|resuscitation|cpr) status, advanced? (care )?directives?, living will, [pm]olst,
    advance decision to refuse`,
}
export const RESUSCITATION: Topic = {
  snomed: '89666000, 439569004',
  names: 'cpr, resuscitation, resuscitate, intubation',
  unless: 'fluid',
}
export const TRANSFUSION: Topic = { names: '[a-z]*transfusions?, blood products?' }

/** Conditions that are alerts, though nobody wrote a Flag. */
export const ALERT: Topic = {
  snomed: '718447001, 405501007',
  icd10: 'D7582, T883, T884',
  icd9: '99586',
  names: `(difficult|failed) (airway|intubation), (via aerea|intubacion) dificil, schwieriger atemweg,
    malign(ant|e) hyperthermi[ae], h[iy]perth?ermi[ae] malign[ae], (pseudo)?cholinesterase deficiency,
    heparin induced thrombocytopenia, (drug|inhibitor) (induced|aggravated) angioo?edema`,
}

export const PREGNANT: Topic = {
  snomed: '77386006, 72892002, 47200007, 65147003',
  loinc: 'LA15173-0',
  icd10: 'Z33$, Z331, Z34, Z35, Z3A, O09, O30',
  icd9: 'V22, V23',
  names: `pregnant, ^((normal|high risk|twin|intrauterine|early|current) )*pregnancy( confirmed)?$,
    ^pregnancy [0-9]+ weeks, weeks (of )?gestation, ^embarazo$, embarazada, ^schwangerschaft$`,
  unless:
    'not, non, no, history, trying, (get|become) pregnant, wife, partner, newborn, infant, born',
}
/** Illnesses that only a pregnant patient has. */
export const IN_PREGNANCY: Topic = {
  names: '(first|second|third) trimester, antepartum, hyperemesis gravidarum',
  unless: 'history, newborn',
}
/** What can endanger a pregnant patient. Some of these also occur after the birth. */
export const PREGNANCY_COMPLICATION: Topic = {
  snomed: '398254007, 15938005, 11687002, 48194001',
  icd10: 'O00, O1, O2[0-5], O266, O3[0-4], O36[015], O4[0-8], O600, O88, O903, O99[01245]',
  icd9: '633, 64[0-5], 648[0-28], 651',
  names: `(pre)?eclampsia, pra?eklampsie, hellp, gestational, gestacional, placenta[a-z]*, pra?evia, hyperemesis,
    (in|of|during|complicating) pregnancy, pregnancy (induced|related), (ectopic|tubal) pregnancy,
    (preterm|premature) (labou?r|rupture), (poly|oligo)hydramnios, obstetric cholestasis, peripartum,
    cervical (insufficiency|incompetence), growth restriction, threatened (abortion|miscarriage)`,
  unless: 'newborn',
}
/** Diagnoses of a pregnancy that tell of an earlier one, or of another sensitive matter. */
export const BEYOND_PREGNANCY: Topic = {
  icd10: 'O07, O09[0-2A], O262, O35, O98, O993, O9A, Z35[0-2], Z640',
  icd9: '6463, 647, 648[34], 655, V23[0-25]',
  names: 'history, hx, h o, previous, prior, recurrent, habitual, unwanted, termination',
}
export const PREGNANCY_STATUS: Topic = {
  loinc: '82810-3, 11449-6, 2106-3, 2118-8',
  names: 'pregnancy (status|test)',
}
export const DUE_DATE: Topic = {
  loinc: '11778-8, 11779-6, 11780-4',
  names: 'delivery date estimated, (estimated|expected) (date of delivery|delivery date|due date)',
}
export const PREGNANCY_END: Topic = {
  snomed: '60001007, 11466000, 17369002, 48782003, 66348005',
  loinc: 'LA26683-5',
  icd10: 'O0[1-68], O364, O8[0-4], Z37, Z39, Z332',
  icd9: '63[0-24-79], 6564, 650, V24, V27',
  pcs: '10[AE]0, 10D0',
  names: `not pregnant, ^childbirth, (vaginal|normal|spontaneous|forceps|vacuum|preterm) delivery,
    ^delivery( normal)?$, ca?esar[ei]an, c section, live ?birth, stillbirth, birth of newborn, miscarriage,
    abortion, termination of pregnancy, postpartum (care|state|visit), ^parto, cesarea,
    pregnancy loss, fo?etal (death|demise), aborto, fehlgeburt, blighted ovum, anembryonic, hydatidiform,
    (non ?viable|failed|molar|(bio)?chemical) (early |intrauterine )*pregnancy, pregnancy failure`,
  unless: `history, hx, h o, previous, prior, past, threatened, recurrent, habitual, risk, scar,
    planned, class(es)?, failed(?! (early |intrauterine )*pregnancy(?! termination)), amenaza, drohende`,
}

/** Illnesses that still matter when they are over. */
export const GRAVE_ILLNESS: Topic = {
  snomed: '22298006, 230690007, 59282003, 128053003, 363346000, 254837009, 56717001, 410429000',
  icd10: 'A1[5-9], C[0-9], D7582, G45, I2[126], I252, I33, I46, I6[0-4], I71, I824, Z85, Z867[134]',
  icd9: '01[0-8], 1[4-9][0-9], 20[0-8], 41[02], 4151, 4275, 43[01458], 441, V10, V125[1345]',
  names: `cancer, [a-z]*(carcinoma|sarcoma|blastoma), malignant (neoplas[a-z]+|tumou?r), lymphoma,
    hodgkins?, leuka?emia, melanoma, myeloma, (myocardial|cerebral) infarction, n?stemi, heart attack,
    stroke, cerebrovascular accident, transient ischa?emic attack, cardiac arrest, aneurysm, dvt,
    pulmonary embol(ism|us), (vein|venous) thrombo(sis|embolism), endo[ck]arditis, tuberculosis,
    ([a-z]*cerebral|intracranial|subarachnoid|subdural|gastrointestinal|gi) (ha?emorrhage|bleed(ing)?),
    anaphyla(xis|ctic), stevens johnson, hepatitis [bc], meningitis,
    epilepsy, heart failure, ketoacidosis, pancreatitis, septic shock, (pre)?eclampsia, infarto, ictus,
    ${ALERT.names}`,
  unless: 'suspected, risk, exposure, heat, without heart failure',
}
/** Lasting illnesses that change how a patient is treated. */
export const CHRONIC_ILLNESS: Topic = {
  icd10: `B20, Z21, D57, D6[67], E1[01], E271, F0[1-3], F2[05], F31, G20, G3[05], G40, G70, I25, I35,
    I42, I48, I50, J4[345], K703, K74, N18, Z7901, Z992`,
  icd9: `042, V08, 250, 2826, 29[05], 3310, 332, 340, 345, 414, 4241, 425, 4273, 428, 49[1236],
    571[25], 585, V4511, V5861`,
  names: `heart failure, cardiomyopathy, atrial fibrillation, coronary (artery|heart) disease, asthma,
    diabetes, chronic (kidney|obstructive), copd, cirrhosis, epilepsy, dementia, ha?emophilia`,
}
export const ORGAN_FAILURE: Topic = {
  icd10: 'I50, K703, K746, N18[56]',
  icd9: '428, 571[25], 585[56]',
  names: 'heart failure, cirrhosis, end stage renal',
  unless: 'without heart failure',
}
/** Symptoms, external causes and reasons for a visit. */
export const CIRCUMSTANCE: Topic = { icd10: '[RV-Z]', icd9: '7[89], [EV]' }
export const HISTORY: Topic = {
  icd10: 'Z8[5-7], I252',
  icd9: 'V1[0-3], 412',
  names: 'history of, hx, h o, s p, status post, in remission',
  unless: 'not in remission',
}
