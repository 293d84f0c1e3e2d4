name: infarction
title: Blood sugar and infarction in hypertension
description: We estimate how blood sugar changes the risk of a heart attack within a year.
sites: [1, 2, 3]
cohort:
  index: { event: diagnosis, codes: ['http://snomed.info/sct|38341003'] }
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
  - name: infarction
    kind: days
    event: diagnosis
    codes: ['http://snomed.info/sct|22298006']
    window: { to: 360 }
    step: 1
    censor: end-of-follow-up
model:
  kind: cox
  outcome: infarction
  covariates: [age, sex, hba1c]
  references: { sex: male }
  sensitivity:
    - { name: without-hba1c, covariates: [age, sex] }
    - { name: hba1c-by-site, kind: linear, outcome: hba1c, covariates: [sex], siteIntercepts: true }
    - name: from-80
      where: [{ column: age, min: 80 }]
