package warn

import "context"

type trialKey struct{}

// AsTrial marks the context that "tenure verify" and "tenure bench" use to open a store. Opening then fails if creating its tables could
// stop a logical subscription. Members do create them, because the same settings are usual with change data capture.
func AsTrial(ctx context.Context) context.Context { return context.WithValue(ctx, trialKey{}, true) }

// IsTrial reports whether ctx comes from AsTrial.
func IsTrial(ctx context.Context) bool { return ctx.Value(trialKey{}) != nil }
