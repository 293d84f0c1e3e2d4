/**
 * Common tests and vital signs. The table is model-labelled, and no clinician has reviewed it.
 *
 *     # panel | in Spanish | category, if it is not `laboratory`
 *     > what the tests below measure | in Spanish
 *     name | in Spanish | LOINC codes that may share a row | traits
 *
 * The traits are a usual `unit`, `mass` in g/mol, the `charge` of an ion, and a `scale` (see `Test`).
 * Codes share a row only if a doctor would read their values as one series.
 */
export const TEST_TABLE = `
# Vital signs | Signos vitales | vital-signs
> How hard the blood pushes on the arteries | La fuerza de la sangre sobre las arterias
Blood pressure | Presión arterial | 85354-9 55284-4 35094-2
Systolic blood pressure | Presión sistólica | 8480-6 | unit=mm[Hg]
Diastolic blood pressure | Presión diastólica | 8462-4 | unit=mm[Hg]
Mean blood pressure | Presión arterial media | 8478-0 | unit=mm[Hg]
> How the heart and lungs are working | Cómo funcionan el corazón y los pulmones
Heart rate | Frecuencia cardíaca | 8867-4 8893-0 8889-8 | unit=/min
Breathing rate | Frecuencia respiratoria | 9279-1 | unit=/min
Oxygen saturation | Saturación de oxígeno | 2708-6 59408-5 2710-2 | unit=%
> Shows whether there is a fever | Indica si hay fiebre
Temperature | Temperatura | 8310-5 8331-1 8332-9 8328-7 8333-7 | unit=Cel scale=degrees
> A measure of body size | Una medida del tamaño del cuerpo
Weight | Peso | 29463-7 3141-9 | unit=kg
Height | Estatura | 8302-2 3137-7 8306-3 8308-9 | unit=cm
Body mass index | Índice de masa corporal | 39156-5 | unit=kg/m2
Head circumference | Perímetro de la cabeza | 9843-4 8287-5 | unit=cm
# Blood count | Hemograma
> The red cells, which carry oxygen | Los glóbulos rojos, que llevan el oxígeno
Haemoglobin | Hemoglobina | 718-7 59260-0 20509-6 | unit=g/dL mass=16114.5 scale=grams
Haematocrit | Hematocrito | 4544-3 20570-8 4545-0 | unit=%
Red blood cells | Glóbulos rojos | 789-8 26453-1 | unit=10*12/L scale=cells
Red cell size (MCV) | Tamaño de los glóbulos rojos (VCM) | 787-2 30428-7 | unit=fL
Haemoglobin per red cell (MCH) | Hemoglobina por glóbulo rojo (HCM) | 785-6 28539-5 | unit=pg
Haemoglobin level in red cells (MCHC) | Concentración en los glóbulos rojos (CHCM) | 786-4 28540-3 | unit=g/dL scale=grams
Spread of red cell sizes (RDW) | Variación de los glóbulos rojos (ADE) | 788-0 30385-9 | unit=%
Spread of red cell sizes (RDW-SD) | Variación de los glóbulos rojos (ADE-DE) | 21000-5 | unit=fL
Young red cells (reticulocytes), % | Reticulocitos, % | 4679-7 17849-1 | unit=%
> The cells that stop bleeding | Las células que detienen el sangrado
Platelets | Plaquetas | 777-3 26515-7 | unit=10*9/L scale=cells
Platelet size (MPV) | Tamaño de las plaquetas (VPM) | 32623-1 28542-9 | unit=fL
> The white cells, which fight infection | Los glóbulos blancos, que combaten las infecciones
White blood cells | Glóbulos blancos | 6690-2 26464-8 804-5 | unit=10*9/L scale=cells
Neutrophils | Neutrófilos | 751-8 26499-4 753-4 | unit=10*9/L scale=cells
Neutrophils, % | Neutrófilos, % | 770-8 26511-6 23761-0 | unit=%
Lymphocytes | Linfocitos | 731-0 26474-7 732-8 | unit=10*9/L scale=cells
Lymphocytes, % | Linfocitos, % | 736-9 26478-8 737-7 | unit=%
Monocytes | Monocitos | 742-7 26484-6 743-5 | unit=10*9/L scale=cells
Monocytes, % | Monocitos, % | 5905-5 26485-3 744-3 | unit=%
Eosinophils | Eosinófilos | 711-2 26449-9 712-0 | unit=10*9/L scale=cells
Eosinophils, % | Eosinófilos, % | 713-8 26450-7 714-6 | unit=%
Basophils | Basófilos | 704-7 26444-0 705-4 | unit=10*9/L scale=cells
Basophils, % | Basófilos, % | 706-2 30180-4 707-0 | unit=%
# Kidneys and salts | Riñones y sales
> The balance of salts and water in the blood | El equilibrio de sales y agua en la sangre
Sodium | Sodio | 2951-2 2947-0 | unit=mmol/L mass=22.99 charge=1
Potassium | Potasio | 2823-3 6298-4 | unit=mmol/L mass=39.098 charge=1
Chloride | Cloruro | 2075-0 2069-3 | unit=mmol/L mass=35.45 charge=1
Total carbon dioxide | Dióxido de carbono total | 2028-9 20565-8 | unit=mmol/L charge=1
Bicarbonate | Bicarbonato | 1963-8 1959-6 | unit=mmol/L charge=1
Anion gap | Brecha aniónica | 33037-3 10466-1 | unit=mmol/L charge=1
Anion gap with potassium | Brecha aniónica con potasio | 1863-0 | unit=mmol/L charge=1
Osmolality | Osmolalidad | 2692-2 | unit=mosm/kg
> How well the kidneys clean the blood | Cómo limpian la sangre los riñones
Creatinine | Creatinina | 2160-0 38483-4 14682-9 59826-8 | unit=mg/dL mass=113.12
Urea nitrogen | Nitrógeno ureico | 3094-0 6299-2 14937-7 | unit=mg/dL mass=28.014
Urea | Urea | 3091-6 22664-7 | unit=mmol/L mass=60.06
Kidney filtration (eGFR, MDRD) | Filtrado renal (TFGe, MDRD) | 33914-3 77147-7 | unit=mL/min/{1.73_m2}
Kidney filtration (eGFR, CKD-EPI) | Filtrado renal (TFGe, CKD-EPI) | 62238-1 | unit=mL/min/{1.73_m2}
Kidney filtration (eGFR, CKD-EPI 2021) | Filtrado renal (TFGe, CKD-EPI 2021) | 98979-8 | unit=mL/min/{1.73_m2}
> A waste product that can cause gout | Un desecho que puede causar gota
Uric acid | Ácido úrico | 3084-1 14933-6 | unit=mg/dL mass=168.11
> A mineral for bones, nerves and muscles | Un mineral para huesos, nervios y músculos
Calcium | Calcio | 17861-6 49765-1 2000-8 | unit=mg/dL mass=40.078 charge=2
Ionised calcium | Calcio iónico | 1994-3 1995-0 17863-2 17864-0 | unit=mmol/L mass=40.078 charge=2
Magnesium | Magnesio | 19123-9 2601-3 | unit=mg/dL mass=24.305 charge=2
Phosphate | Fosfato | 2777-1 14879-1 | unit=mg/dL mass=30.974
# Blood sugar | Azúcar en sangre
> The sugar in the blood at one moment | El azúcar en la sangre en un momento dado
Glucose | Glucosa | 2345-7 2339-0 14749-6 15074-8 | unit=mg/dL mass=180.156 scale=grams
Fasting glucose | Glucosa en ayunas | 1558-6 14771-0 | unit=mg/dL mass=180.156 scale=grams
Finger-prick glucose | Glucosa capilar | 41653-7 14743-9 32016-8 | unit=mg/dL mass=180.156 scale=grams
> The average blood sugar of about three months | El promedio de azúcar de unos tres meses
Long-term blood sugar (HbA1c) | Hemoglobina glucosilada (HbA1c) | 4548-4 4549-2 17855-8 17856-6 59261-8 | unit=% scale=hba1c
# Liver and pancreas | Hígado y páncreas
> Can show harm to the liver or bile ducts | Puede indicar daño del hígado o las vías biliares
Liver enzyme ALT | Enzima hepática ALT | 1742-6 1743-4 1744-2 | unit=U/L scale=units
Liver enzyme AST | Enzima hepática AST | 1920-8 30239-8 | unit=U/L scale=units
Liver enzyme GGT | Enzima hepática GGT | 2324-2 | unit=U/L scale=units
Alkaline phosphatase | Fosfatasa alcalina | 6768-6 | unit=U/L scale=units
Total bilirubin | Bilirrubina total | 1975-2 14631-6 42719-5 | unit=mg/dL mass=584.66
Direct bilirubin | Bilirrubina directa | 1968-7 14629-0 | unit=mg/dL mass=584.66
Indirect bilirubin | Bilirrubina indirecta | 1971-1 | unit=mg/dL mass=584.66
Ammonia | Amoníaco | 16362-6 | unit=umol/L
> Protein in the blood | Las proteínas de la sangre
Albumin | Albúmina | 1751-7 61151-7 61152-5 | unit=g/dL scale=grams
Globulin | Globulina | 10834-0 2336-6 | unit=g/dL scale=grams
Total protein | Proteínas totales | 2885-2 | unit=g/dL scale=grams
> Can show an inflamed pancreas | Puede indicar inflamación del páncreas
Lipase | Lipasa | 3040-3 | unit=U/L scale=units
Amylase | Amilasa | 1798-8 | unit=U/L scale=units
# Blood fats | Grasas en sangre
> A fat that bears on the risk of heart disease | Una grasa que influye en el riesgo para el corazón
Total cholesterol | Colesterol total | 2093-3 14647-2 | unit=mg/dL mass=386.65 scale=grams
LDL cholesterol | Colesterol LDL | 2089-1 13457-7 18262-6 22748-8 39469-2 | unit=mg/dL mass=386.65 scale=grams
HDL cholesterol | Colesterol HDL | 2085-9 14646-4 | unit=mg/dL mass=386.65 scale=grams
Non-HDL cholesterol | Colesterol no HDL | 43396-1 | unit=mg/dL mass=386.65 scale=grams
Triglycerides | Triglicéridos | 2571-8 14927-8 3043-7 | unit=mg/dL mass=885.7 scale=grams
Fasting triglycerides | Triglicéridos en ayunas | 3048-6 | unit=mg/dL mass=885.7 scale=grams
# Clotting | Coagulación
> How the blood clots | Cómo coagula la sangre
Clotting time (INR) | Tiempo de coagulación (INR) | 6301-6 34714-6 46418-0 | unit={INR}
Prothrombin time | Tiempo de protrombina | 5902-2 5964-2 | unit=s
Clotting time (aPTT) | Tiempo de coagulación (TTPa) | 14979-9 3173-2 | unit=s
Fibrinogen | Fibrinógeno | 3255-7 | unit=mg/dL scale=grams
D-dimer (FEU) | Dímero D (FEU) | 48065-7 | unit=ng/mL
D-dimer (DDU) | Dímero D (DDU) | 48066-5 | unit=ng/mL
# Heart and muscles | Corazón y músculos
> Can show harm to the heart, or strain on it | Puede indicar daño o sobrecarga del corazón
Troponin I | Troponina I | 10839-9 42757-5 | unit=ng/mL
Troponin I, high sensitivity | Troponina I ultrasensible | 89579-7 | unit=ng/L
Troponin T | Troponina T | 6598-7 | unit=ng/mL
Troponin T, high sensitivity | Troponina T ultrasensible | 67151-1 | unit=ng/L
Heart hormone BNP | Hormona cardíaca BNP | 30934-4 42637-9 | unit=pg/mL
Heart hormone NT-proBNP | Hormona cardíaca NT-proBNP | 33762-6 | unit=pg/mL
> Can show harm to muscle or other tissue | Puede indicar daño muscular o de otros tejidos
Creatine kinase | Creatina cinasa | 2157-6 | unit=U/L scale=units
Lactate dehydrogenase | Lactato deshidrogenasa | 2532-0 14804-9 | unit=U/L scale=units
# Inflammation | Inflamación
> Rises with inflammation or infection | Sube con la inflamación o la infección
C-reactive protein | Proteína C reactiva | 1988-5 | unit=mg/L
C-reactive protein, high sensitivity | Proteína C reactiva ultrasensible | 30522-7 | unit=mg/L
Sedimentation rate | Velocidad de sedimentación | 4537-7 30341-2 | unit=mm/h
Procalcitonin | Procalcitonina | 33959-8 75241-0 | unit=ng/mL
# Blood gases | Gases en sangre
> Oxygen, carbon dioxide and acid in the blood | Oxígeno, dióxido de carbono y ácido en la sangre
Arterial pH | pH arterial | 2744-1
Arterial oxygen | Oxígeno arterial | 2703-7 | unit=mm[Hg]
Arterial carbon dioxide | Dióxido de carbono arterial | 2019-8 | unit=mm[Hg]
Arterial bicarbonate | Bicarbonato arterial | 1960-4 | unit=mmol/L charge=1
Arterial base excess | Exceso de base arterial | 1925-7 | unit=mmol/L charge=1
Arterial lactate | Lactato arterial | 2518-9 | unit=mmol/L mass=90.08 charge=1
Venous pH | pH venoso | 2746-6
Venous oxygen | Oxígeno venoso | 2705-2 | unit=mm[Hg]
Venous carbon dioxide | Dióxido de carbono venoso | 2021-4 | unit=mm[Hg]
Venous bicarbonate | Bicarbonato venoso | 14627-4 | unit=mmol/L charge=1
Venous lactate | Lactato venoso | 2519-7 | unit=mmol/L mass=90.08 charge=1
Lactate | Lactato | 2524-7 32693-4 14118-4 | unit=mmol/L mass=90.08 charge=1
# Hormones and markers | Hormonas y marcadores
> How the thyroid gland is working | Cómo funciona la tiroides
Thyroid-stimulating hormone (TSH) | Hormona estimulante de la tiroides (TSH) | 3016-3 11579-0 11580-8 | unit=m[IU]/L scale=units
Free T4 | T4 libre | 3024-7 14920-3 | unit=ng/dL mass=776.87
Total T4 | T4 total | 3026-2 | unit=ug/dL mass=776.87
Free T3 | T3 libre | 3051-0 14928-6 | unit=pg/mL mass=650.97
> The level of a hormone in the blood | El nivel de una hormona en la sangre
Parathyroid hormone | Hormona paratiroidea | 2731-8 14866-8 | unit=pg/mL mass=9425
Cortisol | Cortisol | 2143-6 14675-3 | unit=ug/dL mass=362.46
Testosterone | Testosterona | 2986-8 14913-8 | unit=ng/dL mass=288.42
Insulin | Insulina | 20448-7 | unit=m[IU]/L scale=units
Hormone hCG | Hormona hCG | 19080-1 | unit=[IU]/L scale=units
> A protein made by the prostate | Una proteína que produce la próstata
Prostate antigen (PSA) | Antígeno prostático (PSA) | 2857-1 | unit=ng/mL
# Iron and vitamins | Hierro y vitaminas
> The body’s supply of iron | Las reservas de hierro del cuerpo
Iron | Hierro | 2498-4 14798-3 | unit=ug/dL mass=55.845
Ferritin | Ferritina | 2276-4 20567-4 | unit=ng/mL
Transferrin | Transferrina | 3034-6 | unit=mg/dL scale=grams
Iron-binding capacity | Capacidad de fijación del hierro | 2500-7 14800-7 | unit=ug/dL mass=55.845
Iron saturation | Saturación de hierro | 2502-3 | unit=%
> The body’s supply of a vitamin | Las reservas de una vitamina
Vitamin B12 | Vitamina B12 | 2132-9 14685-2 | unit=pg/mL mass=1355.4
Folate | Folato | 2284-8 14732-2 | unit=ng/mL mass=441.4
Vitamin D | Vitamina D | 62292-8 | unit=ng/mL mass=400.64
Vitamin D3 | Vitamina D3 | 1989-3 14635-7 | unit=ng/mL mass=400.64
# Medicine levels | Niveles de medicamentos
> How much of a medicine is in the blood | Cuánto medicamento hay en la sangre
Digoxin | Digoxina | 10535-3 | unit=ng/mL mass=780.94
Lithium | Litio | 14334-7 3719-2 | unit=mmol/L mass=6.94 charge=1
Tacrolimus | Tacrolimus | 11253-2 | unit=ng/mL
Vancomycin before a dose (trough) | Vancomicina antes de una dosis | 4092-3 | unit=mg/L
# Urine | Orina
> What the kidneys let into the urine | Lo que los riñones dejan pasar a la orina
Urine albumin | Albúmina en orina | 14957-5 1754-1 | unit=mg/L
Urine albumin to creatinine | Cociente albúmina/creatinina en orina | 14959-1 9318-7 | unit=mg/g
Urine creatinine | Creatinina en orina | 2161-8 14683-7 | unit=mg/dL mass=113.12
Urine protein | Proteínas en orina | 2888-6 | unit=mg/dL scale=grams
Urine protein in 24 hours | Proteínas en orina de 24 horas | 2889-4 | unit=mg/d
Urine protein, dipstick | Proteínas en orina, tira | 20454-5 5804-0
Urine glucose, dipstick | Glucosa en orina, tira | 25428-4 5792-7 | mass=180.156
Urine ketones, dipstick | Cetonas en orina, tira | 2514-8 5797-6
Urine sodium | Sodio en orina | 2955-3 | unit=mmol/L mass=22.99 charge=1
Urine potassium | Potasio en orina | 2828-2 | unit=mmol/L mass=39.098 charge=1
Urine pH | pH de la orina | 5803-2 2756-5
Urine density | Densidad de la orina | 5811-5 2965-2
> Can show bleeding or infection in the urine | Puede indicar sangrado o infección en la orina
Urine blood, dipstick | Sangre en orina, tira | 5794-3
Urine nitrite, dipstick | Nitritos en orina, tira | 5802-4
Urine white cells, dipstick | Leucocitos en orina, tira | 5799-2
# Blood group | Grupo sanguíneo
> Decides which blood can be given | Determina qué sangre se puede recibir
Blood group | Grupo sanguíneo | 882-1
Blood group, ABO | Grupo sanguíneo, ABO | 883-9
Blood group, Rh | Grupo sanguíneo, Rh | 10331-7
# Questionnaires | Cuestionarios | survey
> A score from answers to questions | Una puntuación según las respuestas a unas preguntas
Pain, from 0 to 10 | Dolor, de 0 a 10 | 72514-3 | unit={score}
Mood (PHQ-9) | Estado de ánimo (PHQ-9) | 44261-6 | unit={score}
Mood (PHQ-2) | Estado de ánimo (PHQ-2) | 55758-7 | unit={score}
Anxiety (GAD-7) | Ansiedad (GAD-7) | 70274-6 | unit={score}
`
