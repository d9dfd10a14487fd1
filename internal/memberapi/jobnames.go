package memberapi

import "context"

type jobNamesKey struct{}

// WithJobNames makes Scheduler.Run of package once call chosen with the stored names of its jobs, whenever they may have changed.
func WithJobNames(ctx context.Context, chosen func(jobs []string)) context.Context {
	return context.WithValue(ctx, jobNamesKey{}, chosen)
}

// ReportJobNames calls the function of WithJobNames, if ctx has one.
func ReportJobNames(ctx context.Context, jobs []string) {
	if chosen, ok := ctx.Value(jobNamesKey{}).(func([]string)); ok {
		chosen(jobs)
	}
}
