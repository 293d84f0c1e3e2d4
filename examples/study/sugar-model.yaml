name: sugar-model
title: Blood sugar by age and sex
description: We estimate how blood sugar changes with age, in women and men.
sites: [1, 2, 3]
cohort:
  ageMin: 18
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
  - name: hba1c
    kind: measurement
    codes: ['http://loinc.org|4548-4']
    unit: '%'
    min: 4
    max: 15
    step: 0.01
model: { kind: linear, outcome: hba1c }
