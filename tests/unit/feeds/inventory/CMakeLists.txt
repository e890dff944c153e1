fs_test(survey)
fs_test(survey_route)
fs_test(survey_users)
