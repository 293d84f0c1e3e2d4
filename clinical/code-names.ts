/** English names for common codes that arrive without words. The code is always shown with its name. */
import { lookUp } from './json.ts'
import { codes } from './words/phrases.ts'

/** Single codes, and categories whose name is true of every code within them. */
const ICD_10 = codes(`B20 HIV disease, C18 Colon cancer, C34 Cancer of bronchus or lung,
  C50 Breast cancer, C61 Prostate cancer, D50 Iron deficiency anaemia, D57 Sickle-cell disorder,
  D66 Haemophilia A, E03 Hypothyroidism, E05 Thyrotoxicosis, E10 Type 1 diabetes mellitus,
  E11 Type 2 diabetes mellitus, E66 Overweight or obesity, E78 Lipid disorder, E84 Cystic fibrosis,
  F03 Dementia, F20 Schizophrenia, F31 Bipolar disorder, F32 Depressive episode,
  F33 Recurrent depression, F41 Anxiety disorder, G20 Parkinson’s disease, G30 Alzheimer’s disease,
  G35 Multiple sclerosis, G40 Epilepsy, G43 Migraine, I10 Essential hypertension,
  I20 Angina pectoris, I21 Acute myocardial infarction, I25 Chronic ischaemic heart disease,
  I26 Pulmonary embolism, I48 Atrial fibrillation or flutter, I50 Heart failure,
  I63 Cerebral infarction, J18 Pneumonia, J44 Chronic obstructive pulmonary disease, J45 Asthma,
  K21 Gastro-oesophageal reflux disease, K50 Crohn’s disease, K51 Ulcerative colitis,
  K74 Fibrosis or cirrhosis of liver, L40 Psoriasis, M05 Rheumatoid arthritis, M10 Gout,
  M17 Osteoarthritis of knee, M81 Osteoporosis, N17 Acute kidney failure,
  N18 Chronic kidney disease, Z880 Allergy to penicillin, Z881 Allergy to another antibiotic,
  Z882 Allergy to sulfonamides, Z884 Allergy to an anaesthetic, Z885 Allergy to a narcotic,
  Z886 Allergy to an analgesic, Z91040 Allergy to latex, Z91041 Allergy to contrast dye,
  Z950 Pacemaker or other cardiac device, Z952 Prosthetic heart valve, Z955 Coronary implant,
  Z95810 Implanted defibrillator, Z95811 Heart assist device`)

const NAMES = {
  'http://www.nlm.nih.gov/research/umls/rxnorm': codes(`161 Acetaminophen, 519 Allopurinol,
    703 Amiodarone, 723 Amoxicillin, 733 Ampicillin, 1191 Aspirin, 2002 Carbamazepine,
    2193 Ceftriaxone, 2231 Cephalexin, 2551 Ciprofloxacin, 2670 Codeine, 3355 Diclofenac,
    3407 Digoxin, 3640 Doxycycline, 4053 Erythromycin, 4603 Furosemide, 5224 Heparin,
    5487 Hydrochlorothiazide, 5640 Ibuprofen, 6448 Lithium, 6809 Metformin, 6851 Methotrexate,
    6918 Metoprolol, 7052 Morphine, 7258 Naproxen, 7646 Omeprazole, 7804 Oxycodone,
    7980 Penicillin G, 7984 Penicillin V, 8183 Phenytoin, 8640 Prednisone, 10180 Sulfamethoxazole,
    10582 Levothyroxine, 10689 Tramadol, 10831 Sulfamethoxazole / trimethoprim, 11124 Vancomycin,
    11289 Warfarin, 17767 Amlodipine, 18631 Azithromycin, 29046 Lisinopril, 32968 Clopidogrel,
    36567 Simvastatin, 52175 Losartan, 70618 Penicillin, 83367 Atorvastatin, 1364430 Apixaban`),
  'http://www.whocc.no/atc': codes(`A02BC01 Omeprazole, A10BA02 Metformin, B01AA03 Warfarin,
    B01AC06 Aspirin, B01AF01 Rivaroxaban, B01AF02 Apixaban, C03CA01 Furosemide, C07AB02 Metoprolol,
    C07AB07 Bisoprolol, C08CA01 Amlodipine, C09AA03 Lisinopril, C09AA05 Ramipril,
    C10AA01 Simvastatin, C10AA05 Atorvastatin, H03AA01 Levothyroxine, J01C Penicillins,
    J01CA04 Amoxicillin, M01AE01 Ibuprofen, N02BE01 Paracetamol, R03AC02 Salbutamol`),
  'http://snomed.info/sct': codes(`91936005 Allergy to penicillin, 91935009 Allergy to peanut,
    300916003 Allergy to latex, 764146007 Penicillin, 372687004 Amoxicillin, 387458008 Aspirin,
    111088007 Latex, 256349002 Peanut, 762952008 Peanut, 39579001 Anaphylaxis, 41291007 Angioedema,
    56018004 Wheezing, 247472004 Hives, 422587007 Nausea, 422400008 Vomiting, 418290006 Itching,
    126485001 Urticaria, 271807003 Rash, 38341003 Hypertension, 59621000 Essential hypertension,
    73211009 Diabetes mellitus, 46635009 Type 1 diabetes mellitus, 195967001 Asthma,
    44054006 Type 2 diabetes mellitus, 13645005 Chronic obstructive pulmonary disease,
    84757009 Epilepsy, 49436004 Atrial fibrillation, 84114007 Heart failure, 230690007 Stroke,
    22298006 Myocardial infarction, 709044004 Chronic kidney disease, 55822004 Hyperlipidaemia,
    40930008 Hypothyroidism, 271737000 Anaemia, 77386006 Pregnancy`),
  'http://loinc.org': codes(`718-7 Haemoglobin, 6690-2 Leukocytes, 777-3 Platelets, 2951-2 Sodium,
    2823-3 Potassium, 6298-4 Potassium, 2160-0 Creatinine, 3094-0 Urea nitrogen, 2345-7 Glucose,
    2339-0 Glucose, 17861-6 Calcium, 4548-4 Haemoglobin A1c, 6301-6 INR, 1742-6 ALT, 1920-8 AST,
    1975-2 Total bilirubin, 1988-5 C-reactive protein, 3016-3 TSH, 2093-3 Total cholesterol,
    2085-9 HDL cholesterol, 2571-8 Triglycerides, 10839-9 Troponin I, 8867-4 Heart rate,
    9279-1 Respiratory rate, 8310-5 Body temperature, 29463-7 Body weight, 8302-2 Body height,
    39156-5 Body mass index, 59408-5 Oxygen saturation, 85354-9 Blood pressure,
    3151-8 Inhaled oxygen flow rate, 3150-0 Inhaled oxygen concentration,
    8480-6 Systolic blood pressure, 8462-4 Diastolic blood pressure`),
}

/** Looks up a code's name. An ICD-10 code that is not listed takes the name of its category. */
export function codeName(system: string, code: string): string | undefined {
  const isIcd10 = /\/icd-10(?:-[acg]m)?$/.test(system)
  if (!isIcd10) return lookUp(lookUp(NAMES, system) ?? {}, code)
  const category = code.slice(0, 3)
  return lookUp(ICD_10, code.replace('.', '')) ?? lookUp(ICD_10, category)
}
