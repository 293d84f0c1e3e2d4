"""Fits and describes each analysis on standard input, with statsmodels and pandas."""
import json
import sys

import numpy as np
import pandas as pd
from statsmodels.discrete.discrete_model import Logit
from statsmodels.duration.hazard_regression import PHReg
from statsmodels.regression.linear_model import OLS


def analyse(kind, terms, patients):
    rows = pd.DataFrame(patients)
    rows["(site)"] = rows.site.astype(str)
    rows["(intercept)"] = 1
    categories = pd.get_dummies(rows[["sex", "weight", "ill", "(site)"]], prefix_sep="=")
    x = rows.join(categories)[terms].to_numpy(float)
    if kind == "cox":
        fit = PHReg(rows.days, x, rows.event, strata=rows.site, ties="breslow").fit()
    elif kind == "logistic":
        fit = Logit(rows.event, x).fit(disp=False)
    else:
        fit = OLS(rows.hba1c, x).fit()
    return {
        "numbers": np.column_stack([fit.params, fit.bse, fit.conf_int()]).tolist(),
        "moments": rows[["age", "hba1c", "pressure", "days"]].agg(["mean", "std", "sum"]).to_dict(),
        "counts": categories.sum().to_dict(),
    }


json.dump([analyse(**analysis) for analysis in json.load(sys.stdin)], sys.stdout)
