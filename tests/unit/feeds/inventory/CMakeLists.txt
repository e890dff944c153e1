fs_test(survey)
fs_test(survey_route)
